using System.Globalization;

namespace Gossip.Cli.Chaos;

enum ChaosEventKind
{
    /// <summary>The host holds a lock or runs a singleton. The value is the fencing token.</summary>
    Lock,

    /// <summary>The host runs an exclusive shard. The value is the fencing token.</summary>
    ExclusiveShard,

    /// <summary>The host runs a shard that may run twice during a fault. The value is when this run began.</summary>
    Shard,

    /// <summary>The key is the attempt, and the value is when the tick was due.</summary>
    Tick,

    /// <summary>An enqueue was acknowledged. The value is when the item is due.</summary>
    Accepted,

    /// <summary>An item has run.</summary>
    Done,

    /// <summary>A job with a key has begun. The value is 1 if another job with that key was running.</summary>
    Keyed,

    /// <summary>The host's process continues after a pause. The value is when the pause began.</summary>
    Resumed,

    /// <summary>The host's node has responded late to its own app. The value is when it last responded.</summary>
    Slow,
}

/// <summary>A line that <see cref="ChaosApp"/> prints. Times are Unix milliseconds by the machine's clock, which no fault steps.</summary>
sealed record ChaosEvent(ChaosEventKind Kind, string Host, string Key, long Value, long At)
{
    public static long Now => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    /// <summary>Null for other lines, and for one that a kill has cut off.</summary>
    public static ChaosEvent? Parse(string line) => line.Split(' ') is ["event", var kind, var host, var key, var value, var at, "."]
        ? new(Enum.Parse<ChaosEventKind>(kind), host, key, Number(value), Number(at))
        : null;

    public override string ToString() => FormattableString.Invariant($"event {Kind} {Host} {Key} {Value} {At} .");

    static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);
}
