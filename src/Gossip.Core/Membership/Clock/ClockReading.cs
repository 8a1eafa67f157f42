using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Membership;

/// <summary>A node's cluster time. It follows the <see cref="SyncOrigin"/> of a member list, so a node has it when it joins.</summary>
/// <param name="SteadyFor">Milliseconds since that time last jumped, on the sender or on the node that it took the time from.</param>
readonly record struct ClockReading(WallTime Time, long SteadyFor)
{
    /// <summary>What a hybrid timestamp can hold: until the year 10889.</summary>
    const ulong MaxMilliseconds = (1UL << 48) - 1;

    public void Write(ref MessagePackWriter writer)
    {
        writer.Write(Math.Clamp(Time.UnixMilliseconds, 0, (long)MaxMilliseconds));
        writer.Write(Math.Clamp(SteadyFor, 0, (long)MaxMilliseconds));
    }

    public static ClockReading? Read(ref MessagePackReader reader) => reader.End ? null : new ClockReading(
        new WallTime((long)Codec.ReadUpTo(ref reader, MaxMilliseconds, "clock.time")),
        (long)Codec.ReadUpTo(ref reader, MaxMilliseconds, "clock.steadyFor"));
}
