namespace Gossip.Core.Locks;

/// <summary>
/// Limits the attempts that wait for the voters' responses. When thousands of shards move, more would only lengthen the voters' queues,
/// and all would have to be repeated after a change of the voter list.
/// </summary>
sealed class AttemptWindow
{
    const int MinSize = 16, MaxSize = 256;

    readonly HashSet<LockAttempt> open = []; // looked up only
    readonly Queue<LockLine> waiting = [];
    readonly HashSet<LockLine> isWaiting = []; // looked up only
    int size = MaxSize;

    /// <summary>If not, <see cref="Next"/> returns the lock when there is.</summary>
    public bool HasRoomFor(LockLine line)
    {
        if (open.Count < size) return true;
        if (isWaiting.Add(line)) waiting.Enqueue(line);
        return false;
    }

    public void OnBegun(LockAttempt attempt) => open.Add(attempt);

    /// <summary>It has its lock, or has failed. The window is small while the voters are not ready.</summary>
    public void OnDecided(LockAttempt attempt)
    {
        if (!open.Remove(attempt)) return;
        var wasInVain = attempt.Holder is null && attempt.Rejections.TrueForAll(one => one.Response.Verdict == LockVerdict.NotReady);
        size = wasInVain ? MinSize : Math.Min(size + 2, MaxSize);
    }

    /// <summary>Null if no lock waits, or there is no room.</summary>
    public LockLine? Next()
    {
        if (open.Count >= size || !waiting.TryDequeue(out var line)) return null;
        isWaiting.Remove(line);
        return line;
    }
}
