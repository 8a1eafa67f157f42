using Gossip.Core.State;

namespace Gossip.Node.Backup;

/// <summary>Restores many states at once, so that they share messages and disk writes.</summary>
sealed class StateRestorer(BackupNode node, CancellationToken cancel)
{
    const int MaxOpen = 256, MaxOpenBytes = 4 << 20;

    readonly Queue<(string Group, long Bytes, Task Done)> open = [];
    readonly HashSet<string> openGroups = [];

    /// <summary>One restored state of the instances, and one of each set of shards.</summary>
    readonly Dictionary<string, string> examples = [];

    long openBytes;

    /// <summary>Returns when the restore has begun.</summary>
    public async Task AddAsync(string group, StateEntry[] entries)
    {
        var bytes = entries.Sum(entry => (long)entry.Size);
        while (open.Count > 0 && (open.Count == MaxOpen || openBytes + bytes > MaxOpenBytes || openGroups.Contains(group)))
            await FinishOldestAsync().ConfigureAwait(false);

        open.Enqueue((group, bytes, node.AskAsync<StateResult>(new ImportState(group, entries), $"state of {group}", cancel)));
        openGroups.Add(group);
        if (Partitions.Includes(group)) examples.TryAdd(Partitions.SetOf(Partitions.Of(group)) ?? "", group);
        openBytes += bytes;
    }

    public async Task FinishAsync()
    {
        while (open.Count > 0) await FinishOldestAsync().ConfigureAwait(false);
    }

    /// <summary>Otherwise a lost partition would stay lost if none of its states is in the backup.</summary>
    public async Task ReopenLostAsync()
    {
        foreach (var group in examples.Values)
            await node.AskAsync<StateResult>(new ReopenPartitions(group), "state", cancel).ConfigureAwait(false);
    }

    Task FinishOldestAsync()
    {
        var (group, bytes, done) = open.Dequeue();
        openGroups.Remove(group);
        openBytes -= bytes;
        return done;
    }
}
