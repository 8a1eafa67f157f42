using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <summary>Deletes old dead letters. They may be on disk, so a pass reads a few at a time, and finds when the next pass is due.</summary>
sealed class DeadLetterExpiry(QueueHost host, QueueStore store)
{
    const int ItemsPerStep = 128;
    static readonly TimeSpan StepInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>When the oldest dead letter failed, as far as the last pass and later changes tell. In Unix milliseconds.</summary>
    long oldest;

    /// <summary>Null between passes.</summary>
    Dot? position;

    Instant stepAt;

    public void OnChanged(QueueItem item)
    {
        if (item.State == ItemState.Dead) oldest = Math.Min(oldest, item.Since.UnixMilliseconds);
    }

    /// <param name="maxAge">0 keeps them for ever.</param>
    /// <param name="retention">Of the history of a deleted one.</param>
    public void Flush(long maxAge, long retention, Turn turn)
    {
        if (maxAge == 0 || store.Dead.Count == 0 || turn.Now.IsWallUncertain) return;
        var cutoff = turn.Wall.UnixMilliseconds - maxAge;
        if (position is null && oldest > cutoff) return;
        // The other side of a partition may have retried one, and a deletion would win.
        var mayBeCutOff = host.Members.Authority is { HasMajority: false, MayDecide: false };
        if (mayBeCutOff && (host.Members.Missed > 0 || !Authority.AmongRunning(host.Members).HasMajority)) return;
        if (turn.Monotonic >= stepAt) Step(cutoff, retention, turn);
        host.FlushAt(stepAt, turn);
    }

    void Step(long cutoff, long retention, Turn turn)
    {
        stepAt = turn.Monotonic + StepInterval;
        if (position is null) oldest = long.MaxValue;
        var keys = store.Dead.After(position ?? Dot.None).Take(ItemsPerStep).ToArray();
        position = keys.Length == ItemsPerStep ? keys[^1] : null;
        foreach (var key in keys)
        {
            if (store.Peek(key) is not { } item || !store.Index.Owned.Has(item.Slot)) continue;
            if (item.Since.UnixMilliseconds > cutoff)
            {
                OnChanged(item);
                continue;
            }
            var deleted = item.Finish(ItemState.Deleted, turn.Wall, retention);
            store.Merge(deleted with { Error = "it was a dead letter for longer than DeadLetterRetention" }, turn.Wall);
        }
    }
}
