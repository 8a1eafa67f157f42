using System.Diagnostics;
using Gossip.Core.Primitives;

namespace Gossip.Node.Loop;

/// <summary>Both clocks of this process. The monotonic one begins with the first use.</summary>
static class Clocks
{
    static readonly long origin = Stopwatch.GetTimestamp();

    /// <summary>Lets <c>gossip chaos</c> step the wall clock of one node, and not that of the machine.</summary>
    public static TimeSpan InjectedStep { get; set; }

    public static Now Read() => new(
        new Instant(Stopwatch.GetElapsedTime(origin).Ticks),
        new WallTime((DateTimeOffset.UtcNow + InjectedStep).ToUnixTimeMilliseconds()));

    public static Now Read(TimeProvider time) => time == TimeProvider.System
        ? Read()
        : new(new Instant(time.GetElapsedTime(0).Ticks), new WallTime(time.GetUtcNow().ToUnixTimeMilliseconds()));
}
