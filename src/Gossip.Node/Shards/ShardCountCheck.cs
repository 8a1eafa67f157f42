using Gossip.Core.Ports;
using Gossip.Core.Shards;
using Gossip.Core.State;

namespace Gossip.Node.Shards;

/// <summary>Compares a count with the one that a set's state was written under, and stores the result. (protocols/shards.md)</summary>
/// <param name="count">What this host declares, or what a backup was made with.</param>
sealed class ShardCountCheck(string set, int count, Func<Request, CancellationToken, Task<Reply>> ask)
{
    readonly Lock gate = new();
    Task<Reply?> claim = Task.FromResult<Reply?>(null);

    /// <summary>Before the state is used. All runs that wait meanwhile share one check.</summary>
    /// <returns>Null if the state may be used with this count; otherwise the failure.</returns>
    public async Task<Reply?> ClaimAsync(CancellationToken cancel)
    {
        var copy = await ask(new ReadShardCount(set, FromVoters: false), cancel).ConfigureAwait(false);
        if (copy is ShardCountKnown { Count: { } stored } && stored.Is(count)) return null;
        Task<Reply?> shared;
        lock (gate) shared = claim = claim.IsCompleted ? DecideAndJudgeAsync() : claim;
        return await shared.WaitAsync(cancel).ConfigureAwait(false);
    }

    /// <summary>While shards of another count may still run. Empty state then only stops binding, because they could yet write.</summary>
    /// <returns>False if the voters or the state did not respond.</returns>
    public async Task<bool> TryReviewAsync() => await DecideAsync(isClaim: false).ConfigureAwait(false) is ShardCountKnown;

    async Task<Reply?> DecideAndJudgeAsync() => await DecideAsync(isClaim: true).ConfigureAwait(false) switch
    {
        ShardCountKnown { Count: { } stored } when stored.Is(count) => null,
        ShardCountKnown { Count: { } stored } => new StateFailed(StateFailure.NotOwner, stored.Explain(set, count)),
        var failure => failure,
    };

    async Task<Reply> DecideAsync(bool isClaim)
    {
        var reply = await ask(new ReadShardCount(set, FromVoters: true), default).ConfigureAwait(false);
        while (reply is ShardCountKnown known && known.Count?.Is(count) != true)
        {
            var state = new StoredShards();
            var isInUseUnchanged = known.Count is null && known.InUse == count;
            if (!isInUseUnchanged && await ReadAsync(known, state).ConfigureAwait(false) is { } failure) return failure;
            var next = Next(known, state, isClaim);
            if (next is null || next == known.Count) break;
            reply = await ask(new WriteShardCount(set, known.Count, next.Value), default).ConfigureAwait(false);
            if (reply is ShardCountKnown written && written.Count == next) break;
        }
        return reply;
    }

    ShardCount? Next(ShardCountKnown known, StoredShards state, bool isClaim)
    {
        if (state.MinCount == 0)
        {
            if (isClaim || (known.Count is null && known.InUse == count)) return new ShardCount(count);
            return known.Count is { } empty ? empty with { IsBinding = false } : null;
        }
        if (known.Count is { IsExact: true } exact) return exact with { IsBinding = true };
        return known.InUse is { } inUse ? new ShardCount(inUse) : state.Infer(count);
    }

    /// <returns>Null, or why some of the state could not be read.</returns>
    async Task<Reply?> ReadAsync(ShardCountKnown known, StoredShards state)
    {
        // The voters may know of partitions that this node has not heard of yet.
        var groups = known.Groups.Union(Partitions.OfSet(set, known.Count?.Count ?? 0));
        foreach (var group in groups)
        {
            var reply = Partitions.IsPartition(group) ? await ask(new ExportState(group), default).ConfigureAwait(false) : null;
            if (reply is StateResult partition)
            {
                foreach (var (shard, entries) in Partitions.Split(partition.Entries))
                    state.Add(Partitions.NumberOf(shard), Array.ConvertAll(entries, entry => entry.Key));
            }
            else if (reply is null or StateFailed { Failure: StateFailure.Lost })
            {
                state.AddUnread(Partitions.NumberOf(group)); // It is not migrated yet, or its hosts may return.
            }
            else
            {
                return reply;
            }

            if (state.MinCount > 0 && known.Count is { IsExact: true }) break;
        }
        return null;
    }
}
