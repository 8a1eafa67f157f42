using Gossip.Core.Primitives;

namespace Gossip.Node.Transport.Routing;

/// <summary>Where to send a packet: to the peer's own endpoint, or to a relay's.</summary>
readonly record struct NetworkPath(NodeAddress Endpoint, bool IsRelayed);

/// <summary>How to reach the node that has one address. Times are monotonic milliseconds.</summary>
sealed class Route(NodeAddress address)
{
    public const long Never = long.MinValue / 2;

    public NodeAddress Address => address;

    /// <summary>Who has the address. Null until it was heard from, and until then <see cref="Path"/> is a guess.</summary>
    public uint? Node { get; set; }

    public NetworkPath Path { get; set; } = new(address, IsRelayed: false);

    /// <summary>When a packet last arrived by <see cref="Path"/>.</summary>
    public long HeardAt { get; set; } = Never;

    public long UsedAt { get; set; } = Never;
    public long PingedAt { get; set; } = Never;

    /// <summary>When a path other than <see cref="Path"/> was last pinged because a packet came that way.</summary>
    public long CheckedAt { get; set; } = Never;

    /// <summary>Rounds of pings since it was last heard.</summary>
    public int UnansweredRounds { get; set; }

    /// <summary>The <see cref="PacketKind.Pong"/> that may change the path must return this, so a replayed packet cannot.</summary>
    public ulong Nonce { get; set; }

    /// <summary>Since when another node claims the address, and when it last did.</summary>
    public (long Since, long Last) Rival { get; set; } = (Never, Never);

    /// <summary>The endpoint at which the peer last saw this node.</summary>
    public NodeAddress? SeenAs { get; set; }

    /// <summary>The peer's last endpoint on a NAT. It outlasts a detour through a relay.</summary>
    public NodeAddress? Mapping { get; set; }

    public HelloState Hello { get; } = new();

    /// <summary>Reached at its own address, with no NAT or relay in between.</summary>
    public bool IsPlain => Path == new NetworkPath(address, IsRelayed: false);
}
