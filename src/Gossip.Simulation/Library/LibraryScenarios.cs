using System.Globalization;
using Gossip.Simulation.Queues;
using Gossip.Simulation.Scenarios;

namespace Gossip.Simulation.Library;

/// <summary>The scenarios of <c>gossip sim --library NAME</c>.</summary>
internal static class LibraryScenarios
{
    public static readonly SortedDictionary<string, Func<ulong, IScenario>> ByName = new(StringComparer.Ordinal)
    {
        ["instances"] = seed => new HostAppScenario(seed, Replay("instances", seed), world => new InstanceUsers(world)),
        ["jobs"] = seed => new JobPartitionScenario(seed, Replay("jobs", seed)),
        ["locks"] = seed => new HostAppScenario(seed, Replay("locks", seed), world => new LockUsers(world)),
        ["partitions"] = seed => new HostAppScenario(
            seed, Replay("partitions", seed), world => new StateUsers(world, StateUsers.Partitioned)),
        ["queues"] = seed => new QueueScenario(seed, Replay("queues", seed)),
        ["schedules"] = seed => new HostAppScenario(seed, Replay("schedules", seed), world => new ScheduleUsers(world)),
        ["shards"] = seed => new HostAppScenario(seed, Replay("shards", seed), world => new ShardUsers(world)),
        ["state"] = seed => new HostAppScenario(seed, Replay("state", seed), world => new StateUsers(world, StateUsers.Singletons)),
    };

    public static string Replay(string name, ulong seed) =>
        string.Create(CultureInfo.InvariantCulture, $"gossip sim --library {name} --seed {seed}");
}
