namespace Gossip.Mutants.Lists;

/// <summary>Queues on hosts that stop, and their health.</summary>
internal static class HandoverMutants
{
    const string Tests = "QueueHandoverTests";

    public static readonly Mutant[] List =
    [
        new("queue handover: a home is not told what it lacks", "Queues/QueueLink.Flush",
            "turn.Monotonic >= offerAt", "false", Tests),
        new("queue handover: items that another host delivered are sent again", "Queues/QueueLink.NextPush",
            "item.Version == 0", "false", Tests),
        new("queue handover: items that the home lacks are skipped", "Queues/QueueLink.NextPush",
            "peerHas.Contains(item.Key)", "true", Tests),
        new("queue handover: all links send in one order", "Queues/QueueLink.Restart",
            "new FirstCopy(store, Slots, Missing, offerNumber)", "new FirstCopy(store, Slots, Missing, 0)", Tests),
        new("queue handover: pushes are too large for a slow link", "Queues/QueueLink.NextPush",
            "UsesWindow ? window.BatchBytes : pace.BatchBytes", "QueueLimits.BatchBytes", Tests),
        new("queue handover: the other home's copy is forgotten", "Queues/QueueReplica.Place",
            "Array.Find(earlier, link => link.Peer == home)", "null", Tests),
        new("queue handover: a stopping host counts as a copy", "Queues/QueueReplica.CountLeft",
            "host.Members.Find(link.Peer.Id) is { IsLive: true, Capacity.IsStopping: false }",
            "host.Members.Find(link.Peer.Id) is { IsLive: true }", Tests),
        new("queue handover: a loss is not reported", "Queues/OfferedItems.CountLost",
            "lost.UnionWith(orphaned);", ";", Tests),
        new("queue handover: a loss is reported for good", "Queues/OfferedItems.Flush",
            "turn.Monotonic >= lostAt + ReportFor", "false", Tests),
        new("queue handover: the survivor of two reports nothing", "Queues/QueueHealth.Check",
            "missesHosts", "false", Tests),
        new("queue handover: a slow second copy is not reported", "Queues/QueueHealth.Check",
            "link.Missing.Count > 0", "false", Tests),
        new("queue handover: calls without a response are not reported", "Queues/QueueHealth.Check",
            "IsLate(queue.Client.WaitsSince)", "false", Tests),
        new("queue handover: a request in flight gets no result", "Queues/QueueWorker.TakesItems",
            "client.HasWatches", "false", Tests),
        new("queue handover: a stopping host keeps taking items", "Queues/QueueWorker.TakesItems",
            "client.HasWatches", "true", Tests),
    ];
}
