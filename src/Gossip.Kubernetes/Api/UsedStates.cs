using System.Collections.Concurrent;
using Gossip.Core.State;

namespace Gossip.Kubernetes.Api;

/// <summary>Finds the states that have data, which a restore must not replace unasked. It reads each partition once.</summary>
sealed class UsedStates(ClusterAccess node, CancellationToken cancel)
{
    readonly ConcurrentDictionary<string, Lazy<Task<HashSet<string>?>>> partitions = [];
    readonly Lazy<Task<StateGroups?>> groups = new(async () => await node.AskAsync(new ListStateGroups(), cancel) as StateGroups);

    /// <summary>A state that cannot be read at the moment may have some.</summary>
    public async Task<bool> HasDataAsync(string state)
    {
        var isPerKey = !Partitions.Includes(state) || await groups.Value is not { } known || Contains(known, state);
        if (isPerKey) return await ReadAsync(state) is not { Count: 0 };

        var partition = Partitions.Of(state);
        if (!Contains((await groups.Value)!, partition)) return false;
        var used = await partitions.GetOrAdd(partition, name => new(() => ReadAsync(name))).Value;
        return used?.Contains(state) ?? true;

        static bool Contains(StateGroups all, string group) => Array.BinarySearch(all.Names, group, StringComparer.Ordinal) >= 0;
    }

    /// <summary>The states with data in a group: itself, or those of a partition. Null if it cannot be read at the moment.</summary>
    public async Task<HashSet<string>?> ReadAsync(string group) => await node.AskAsync(new ExportState(group), cancel) switch
    {
        StateResult { Entries: [] } or StateFailed(StateFailure.Lost, _) => [],
        StateResult all when Partitions.IsPartition(group) =>
            [.. Partitions.Split(all.Entries).Where(state => state.Entries is not []).Select(state => state.Group)],
        StateResult => [group],
        _ => null,
    };
}
