using System.Collections.Immutable;
using System.Diagnostics;

namespace Gossip.Volumes.Replication;

/// <summary>Keeps an owner from choosing a replica that has just failed: each try pauses the writes for a moment.</summary>
sealed class ReplicaHistory
{
    static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(2), MaxPause = TimeSpan.FromMinutes(1);

    readonly Dictionary<string, (long At, TimeSpan Pause)> failures = new(StringComparer.Ordinal);

    public ImmutableArray<string> Avoid =>
        [.. failures.Where(one => Stopwatch.GetElapsedTime(one.Value.At) < one.Value.Pause).Select(one => one.Key)];

    public void OnFailure(string node)
    {
        var pause = failures.TryGetValue(node, out var last) && Stopwatch.GetElapsedTime(last.At) < last.Pause + MaxPause
            ? 2 * last.Pause
            : FirstPause;
        failures[node] = (Stopwatch.GetTimestamp(), pause < MaxPause ? pause : MaxPause);
    }

    public void OnSync(string node) => failures.Remove(node);
}
