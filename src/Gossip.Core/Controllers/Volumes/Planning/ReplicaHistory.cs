using Gossip.Core.Primitives;

namespace Gossip.Core.Volumes;

/// <summary>Keeps an owner from choosing a replica that has just failed: each try pauses the writes for a moment.</summary>
sealed class ReplicaHistory
{
    static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(2), MaxPause = TimeSpan.FromMinutes(1), SmallFor = TimeSpan.FromMinutes(10);

    readonly Dictionary<string, (Instant Until, TimeSpan Pause)> failures = new(StringComparer.Ordinal); // looked up only
    readonly Dictionary<string, Instant> tooSmallUntil = new(StringComparer.Ordinal); // looked up only

    /// <summary>Only a node that has a copy tells its free space, so another is tried, but not again for a while.</summary>
    public void OnTooSmall(string node, Instant now) => tooSmallUntil[node] = now + SmallFor;

    public bool IsTooSmall(string node, Instant now) => tooSmallUntil.TryGetValue(node, out var until) && now < until;

    public bool Avoids(string node, Instant now) => failures.TryGetValue(node, out var last) && now < last.Until;

    public void OnFailure(string node, Instant now)
    {
        var pause = failures.TryGetValue(node, out var last) && now < last.Until + MaxPause ? 2 * last.Pause : FirstPause;
        if (pause > MaxPause) pause = MaxPause;
        failures[node] = (now + pause, pause);
    }

    public void OnSync(string node) => failures.Remove(node);
}
