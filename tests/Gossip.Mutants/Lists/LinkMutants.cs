namespace Gossip.Mutants.Lists;

/// <summary>Broken and slow links.</summary>
internal static class LinkMutants
{
    const string Scenarios = "LinkTests";

    public static readonly Mutant[] List =
    [
        new("link: a relay forwards no data", "Links/LinkRouter.SendSmall", "link.Datagrams.IsDown", "false", Scenarios),
        new("link: frames go into a broken stream", "Links/LinkRouter.SendFrame", "tunnel.Add(frame.ToArray());",
            "turn.SendFrame(to, frame);", Scenarios),
        new("link: stuck frames arrive after later ones", "Links/LinkRouter.AcceptFrame", "tunnel.Id.Boot != boot", "true", Scenarios),
        new("link: a lost fragment is not repeated", "Links/TunnelSender.OnTimeout", "sent.Number < timedBefore", "false", Scenarios),
        new("link: a silent peer counts as a broken link", "Links/LinkMonitor.Judge", "link.HeardAt >= link.ProbedAt", "true", Scenarios),
        new("link: a useless relay is kept", "Links/LinkMonitor.ProbeRelays", "link.RelayAge >= MissesUntilDown", "false", Scenarios),
        new("link: an idle node never tests its streams", "Links/LinkMonitor.OnTimer", "timer.Epoch == idleChecks", "false", Scenarios),
        new("link: neither of two nodes takes the blame", "Links/LinkHealth.UpdatePath", "IsOlder(only)", "false", Scenarios),
        new("link: a Service calls unreachable pods", "Membership/Member.IsReachable", "(DownPaths & LinkPaths.Streams) == 0", "true",
            Scenarios),
        new("link: shards start before a relay is found", "Shards/ShardController.ExchangeTimeout", "8", "0", Scenarios),
        new("link: unowned shards are not reported", "Shards/ShardController.PlanSet", "unownedSince.TryAdd(name, turn.Monotonic);", ";",
            Scenarios),
        new("link: joining needs a stream", "Membership/Reunion.IsStillAlone", "at >= 0", "false", Scenarios),
        new("link: timeouts ignore the round trip", "Membership/Timeouts.For", "2 * roundTrip > min", "false", Scenarios),
        new("link: a far waiter is never queued", "Locks/LockClient.OnWait", "line.Attempt is not null || line.IsQueued", "!hasEnded",
            Scenarios),
        new("link: a far node's token is always stale", "Locks/TokenProposals.Next", "SkipTokens(line);", ";", Scenarios),
    ];
}
