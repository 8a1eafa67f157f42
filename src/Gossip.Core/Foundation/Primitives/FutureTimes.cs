namespace Gossip.Core.Primitives;

/// <summary>
/// Replaces stored times that lie in the future, which a wrong clock wrote, by the time when this node first saw them. So a deadline
/// that counts from one still ends.
/// </summary>
sealed class FutureTimes
{
    /// <summary>Milliseconds. Up to this far ahead, waiting does less harm than repeating work.</summary>
    public const long Tolerance = 60_000;

    /// <summary>Nodes follow a step of all clocks some seconds apart. Until then a stored time only seems to be wrong.</summary>
    public static readonly TimeSpan ConfirmAfter = TimeSpan.FromSeconds(10);

    readonly Dictionary<Uid, (WallTime Stored, Instant SeenAt)> seen = []; // looked up only

    public static bool IsFuture(long stored, long now) => stored - now > Tolerance;

    public WallTime Correct(Uid owner, WallTime stored, Now now)
    {
        if (!IsFuture(stored.UnixMilliseconds, now.Wall.UnixMilliseconds))
        {
            // It was corrected, and must not move again as the real time gets near it.
            if (!seen.TryGetValue(owner, out var old) || old.Stored != stored) return stored;
        }
        else if (!seen.TryGetValue(owner, out var known) || known.Stored != stored) seen[owner] = (stored, now.Monotonic);
        var firstSeen = now.Wall.UnixMilliseconds - (long)(now.Monotonic - seen[owner].SeenAt).TotalMilliseconds;
        return new WallTime(Math.Min(stored.UnixMilliseconds, firstSeen));
    }

    public void Forget(Uid owner) => seen.Remove(owner);
}
