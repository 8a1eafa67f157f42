namespace Gossip.Core.Primitives;

/// <summary>A point on a node's monotonic clock, in ticks of 100 ns from an origin that only that node knows.</summary>
readonly record struct Instant(long Ticks) : IComparable<Instant>
{
    /// <summary>The instant after this one by a span.</summary>
    public static Instant operator +(Instant at, TimeSpan after) => new(at.Ticks + after.Ticks);
    /// <summary>The instant before this one by a span.</summary>
    public static Instant operator -(Instant at, TimeSpan before) => new(at.Ticks - before.Ticks);
    /// <summary>How long it is from the earlier to the later.</summary>
    public static TimeSpan operator -(Instant later, Instant earlier) => new(later.Ticks - earlier.Ticks);
    /// <summary>Earlier.</summary>
    public static bool operator <(Instant a, Instant b) => a.Ticks < b.Ticks;
    /// <summary>Later.</summary>
    public static bool operator >(Instant a, Instant b) => a.Ticks > b.Ticks;
    /// <summary>Earlier or the same.</summary>
    public static bool operator <=(Instant a, Instant b) => a.Ticks <= b.Ticks;
    /// <summary>Later or the same.</summary>
    public static bool operator >=(Instant a, Instant b) => a.Ticks >= b.Ticks;
    /// <inheritdoc/>
    public int CompareTo(Instant other) => Ticks.CompareTo(other.Ticks);
}

/// <summary>The wall clock, in milliseconds since 1970 UTC.</summary>
readonly record struct WallTime(long UnixMilliseconds)
{
    /// <summary>As .NET writes a time, in UTC.</summary>
    public DateTimeOffset ToDateTimeOffset() => DateTimeOffset.FromUnixTimeMilliseconds(UnixMilliseconds);
}

/// <summary>
/// Both clocks at one moment. Timers, leases and suspicions use <see cref="Monotonic"/>. A driver passes the machine's wall clock, and
/// the node replaces it by the cluster's time before any part sees it.
/// </summary>
readonly record struct Now(Instant Monotonic, WallTime Wall)
{
    /// <summary>Milliseconds by which the machine's wall clock is ahead of <see cref="Wall"/>.</summary>
    public long MachineAhead { get; init; }

    /// <summary>The node has restarted, and no peer has confirmed its time yet. Nothing may become due by <see cref="Wall"/>.</summary>
    public bool IsWallUncertain { get; init; }

    public WallTime MachineWall => new(Wall.UnixMilliseconds + MachineAhead);

    /// <summary>Converts a time from the machine's clock, such as a runtime reports.</summary>
    public WallTime FromMachine(WallTime time) => time == default ? time : new(time.UnixMilliseconds - MachineAhead);
}

/// <summary>
/// A hybrid logical stamp: 48 bits of wall milliseconds, 16 bits of a counter. Ordered as a plain number.
/// Source: Kulkarni et al., "Logical Physical Clocks", 2014.
/// </summary>
readonly record struct Stamp(ulong Value) : IComparable<Stamp>
{
    /// <summary>Before every write.</summary>
    public static readonly Stamp Zero;

    /// <summary>The wall clock of the writer, in milliseconds since 1970.</summary>
    public long UnixMilliseconds => (long)(Value >> 16);

    /// <summary>The first stamp of a millisecond.</summary>
    public static Stamp At(WallTime wall) => new((ulong)Math.Max(0, wall.UnixMilliseconds) << 16);
    /// <inheritdoc/>
    public int CompareTo(Stamp other) => Value.CompareTo(other.Value);
}
