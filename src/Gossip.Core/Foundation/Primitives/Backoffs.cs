namespace Gossip.Core.Primitives;

/// <summary>A wait for each key, which doubles when it is needed again. It starts anew after the longest wait without need.</summary>
sealed class Backoffs<TKey>(TimeSpan first, TimeSpan max)
    where TKey : notnull
{
    const int MaxKeys = 4096;

    readonly Dictionary<TKey, (Instant Until, TimeSpan Length)> waits = [];
    Instant lastEnd;

    public bool IsWaiting(TKey key, Instant now) => now < lastEnd && waits.TryGetValue(key, out var wait) && now < wait.Until;

    public int CountWaiting(Instant now) => now < lastEnd ? waits.Values.Count(wait => now < wait.Until) : 0;

    /// <summary>It does not prolong a wait that is under way.</summary>
    public void Begin(TKey key, Instant now)
    {
        if (IsWaiting(key, now)) return;
        if (waits.Count >= MaxKeys) waits.Clear();
        var length = waits.TryGetValue(key, out var before) && now < before.Until + max ? 2 * before.Length : first;
        if (length > max) length = max;
        waits[key] = (now + length, length);
        if (now + length > lastEnd) lastEnd = now + length;
    }

    public void Clear() => waits.Clear();

    public void Clear(TKey key) => waits.Remove(key);
}
