using System.Buffers.Binary;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;

namespace Gossip.Core.Tables;

/// <summary>
/// Stores a CronJob's last tick. <see cref="Fields.Ticked"/> can only grow, so once a wrong clock has put it in the future, ticks go to
/// <see cref="Fields.Rewound"/> until the real time has passed it. That cell holds the minute that it overrides, and the tick's time.
/// </summary>
static class CronTicks
{
    const int RewoundBytes = sizeof(uint) + sizeof(long);

    public static WallTime? Last(Cell? ticked, Cell? rewound)
    {
        if (ticked is not { } tick) return null;
        if (rewound is { Value: { Length: RewoundBytes } value } && BinaryPrimitives.ReadUInt32BigEndian(value.Span) == tick.Generation)
            return new WallTime(Math.Clamp(BinaryPrimitives.ReadInt64BigEndian(value.Span[sizeof(uint)..]), 0, 60_000L * tick.Generation));
        return new WallTime(1000 * ((60L * tick.Generation) + (tick.Value.Span is [var second] ? second : 0)));
    }

    /// <summary>The cell that records a tick, given the generations of both cells so far.</summary>
    public static (string Field, uint Generation, byte[] Value) Write(DateTimeOffset tick, uint ticked, uint rewound)
    {
        var minute = (uint)(tick.ToUnixTimeSeconds() / 60);
        if (minute > ticked || (minute == ticked && rewound == 0)) return (Fields.Ticked, minute, [(byte)tick.Second]);
        var value = new byte[RewoundBytes];

        // A value that overrides no minute makes the other cell count again.
        BinaryPrimitives.WriteUInt32BigEndian(value, minute < ticked ? ticked : 0);
        BinaryPrimitives.WriteInt64BigEndian(value.AsSpan(sizeof(uint)), tick.ToUnixTimeMilliseconds());
        return (Fields.Rewound, rewound + 1, value);
    }
}
