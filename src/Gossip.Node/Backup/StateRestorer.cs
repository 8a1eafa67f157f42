using Gossip.Core.Ports;
using Gossip.Core.Shards;
using Gossip.Core.State;
using Gossip.Node.Shards;

namespace Gossip.Node.Backup;

/// <summary>Restores many states at once, so that they share messages and disk writes.</summary>
sealed class StateRestorer(BackupNode node, CancellationToken cancel)
{
    const int MaxOpen = 256, MaxOpenBytes = 4 << 20;

    readonly Queue<(string Group, long Bytes, Task Done)> open = [];
    readonly HashSet<string> openGroups = [];

    /// <summary>One restored state of the instances, and one of each set of shards.</summary>
    readonly Dictionary<string, string> examples = [];

    readonly HashSet<string> checkedSets = [];

    long openBytes;

    /// <summary>Changes nothing.</summary>
    /// <exception cref="GossipRefusedException">The hosts declare another count of shards.</exception>
    public static async Task CheckDeclaredCountAsync(BackupNode node, string set, int count, CancellationToken cancel)
    {
        var request = new ReadShardCount(set, FromVoters: true);
        var known = await node.AskAsync<ShardCountKnown>(request, $"shards {set}", cancel).ConfigureAwait(false);
        if (known.Declared is { } declared && declared != count)
            throw new GossipRefusedException($"shards {set}: the backup has the state of {count} shards, and the hosts declare {declared}, "
                + $"which would hide it. Deploy them with {count} before they write state, or restore into a new cluster");
    }

    /// <summary>Returns when the restore has begun.</summary>
    /// <param name="shards">See <see cref="StateLine.Shards"/>.</param>
    public async Task AddAsync(string group, StateEntry[] entries, int? shards)
    {
        if (shards is { } count) await ClaimCountAsync(Partitions.SetOf(Partitions.Of(group))!, count).ConfigureAwait(false);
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

    /// <summary>State of two counts must not mix, and hosts that declare another count must not run on what is restored.</summary>
    async Task ClaimCountAsync(string set, int count)
    {
        if (!checkedSets.Add(set)) return;
        await CheckDeclaredCountAsync(node, set, count, cancel).ConfigureAwait(false);
        var reason = await new ShardCountCheck(set, count, node.Ask).ClaimAsync(cancel).ConfigureAwait(false) switch
        {
            null => null,
            StateFailed { Failure: StateFailure.NotOwner } =>
                $"the backup has the state of {count} shards, and the cluster has state of another count. Restore into a new cluster",
            StateFailed failed => failed.Message,
            var other => ((Refused)other).Message,
        };
        if (reason is not null) throw new GossipRefusedException($"shards {set}: {reason}");
    }

    Task FinishOldestAsync()
    {
        var (group, bytes, done) = open.Dequeue();
        openGroups.Remove(group);
        openBytes -= bytes;
        return done;
    }
}
