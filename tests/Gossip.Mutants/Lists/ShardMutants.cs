namespace Gossip.Mutants.Lists;

/// <summary>Who owns a shard, and how it moves.</summary>
internal static class ShardMutants
{
    const string Scenarios = "ShardTests";

    public static readonly Mutant[] List =
    [
        new("a shard starts before its last owner has ended it", "Shards/ShardController.RunsAnywhere", "host.Set.Runs(shard)", "false",
            Scenarios),
        new("a dead host keeps its shards", "Shards/ShardController.Reports", "members.Live", "members.All", Scenarios),
        new("shards do not stay where they run", "Shards/ShardAssignment.Assign", "Take(shard, Runs)", "-1", Scenarios),
        new("a host's shards have no quota", "Shards/ShardAssignment.Assign", "room[best]--;", ";", Scenarios),
        new("a restarted host is not sent the shard reports", "Shards/ShardReports.AckOf", "ack.OwnBoot >= member.Incarnation.Boot", "true",
            Scenarios),
    ];
}
