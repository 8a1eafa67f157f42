namespace Gossip.Node;

/// <summary>The declared work of a host app that never runs without voters.</summary>
static class VoterWork
{
    /// <summary>Names one piece of it; null if there is none.</summary>
    public static string? Of(GossipOptions options)
    {
        string[] all =
        [
            .. options.Singletons.Keys.Select(name => $"the singleton '{name}'"),
            .. options.Schedules.Values.Where(one => one.Options.RequireMajority).Select(one => $"the schedule '{one.Name}'"),
            .. options.ShardSets.Values.Where(one => one.Options.Exclusive).Select(one => $"the shard set '{one.Name}'"),
            .. options.Workloads.Values.Where(one => one.Instances is { Options.Exclusive: true }).Select(one => $"each '{one.Name}'"),
        ];
        return all.FirstOrDefault();
    }
}
