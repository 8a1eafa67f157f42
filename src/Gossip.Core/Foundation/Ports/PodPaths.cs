using System.Collections.Immutable;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Core.Ports;

/// <summary>How pod traffic travels to another machine. The values are sent in probes.</summary>
enum PathKind : byte
{
    /// <summary>A plain route to a machine on the same link.</summary>
    Route,
    Vxlan,
    WireGuard,

    /// <summary>WireGuard to a third member, whose kernel forwards it.</summary>
    Relay,
}

/// <summary>What a machine has found out about its path to one peer.</summary>
sealed record PathStatus(string Peer, PathKind Kind)
{
    /// <summary>The largest packet that passes, if that is less than the path's devices allow; else 0.</summary>
    public int Mtu { get; init; }

    public bool IsDown { get; init; }

    /// <summary>WireGuard has worked between the two, so they never fall back to plain text outside a private network.</summary>
    public bool WasEncrypted { get; init; }

    /// <summary>Where the peer's WireGuard packets come from, if a NAT has changed that; else empty.</summary>
    public string Endpoint { get; init; } = "";

    /// <summary>The member that forwards the traffic; empty unless the kind is <see cref="PathKind.Relay"/>.</summary>
    public string Relay { get; init; } = "";

    /// <summary>Why the path is down, or unencrypted outside a private network, once that has lasted; else empty.</summary>
    public string Problem { get; init; } = "";

    public string Remedy { get; init; } = "";

    /// <summary>The peer's own address is of no use here, because it is private to another network.</summary>
    public bool CrossesNat => Endpoint.Length > 0 || Kind == PathKind.Relay;
}

/// <summary>What a node with the kernel network tells its peers, in the row of its pod range.</summary>
/// <param name="Machine">Tells apart two machines that have the same private address.</param>
sealed record NetworkStatus(string Machine)
{
    /// <summary>The tunnel's own UDP port.</summary>
    public const ushort DefaultPort = 7371;

    /// <summary>
    /// WireGuard's usual port, which the owner's VPN wants. A node that has it from an earlier release keeps it until a pod needs it,
    /// because its firewall may let in no other.
    /// </summary>
    public const ushort VpnPort = 51820;

    /// <summary>This node manages its machine's network, and responds to probes.</summary>
    public bool HasResponder { get; init; }

    /// <summary>Another program has the port for probes, so their loss says nothing.</summary>
    public bool IsPortTaken { get; init; }

    /// <summary>The machine's public WireGuard key; empty if it has no WireGuard.</summary>
    public string Key { get; init; } = "";

    public ushort Port { get; init; } = DefaultPort;

    /// <summary>Why there is no key.</summary>
    public string KeyProblem { get; init; } = "";

    /// <summary>The advertised address is on none of the machine's devices, as in many clouds.</summary>
    public bool IsMapped { get; init; }

    /// <summary>The machine's own calls through VXLAN come from its pod range, so that the responses take the tunnel too.</summary>
    public bool UsesPodAddress { get; init; }

    /// <summary>In order of peer. Paths that work as expected are left out, so a cluster on one network stores none.</summary>
    public ImmutableArray<PathStatus> Paths { get; init; } = [];

    /// <summary>Peers from before an upgrade, which may get plain text at public addresses until WireGuard works. In order.</summary>
    public ImmutableArray<string> PlainPeers { get; init; } = [];

    /// <summary>
    /// Peers with public addresses from before an upgrade, in order. Services go on calling their <c>hostNetwork</c> pods at those
    /// addresses, because such a pod may listen on no other.
    /// </summary>
    public ImmutableArray<string> EarlierPeers { get; init; } = [];

    /// <summary>A release that had no <see cref="PlainPeers"/> wrote it.</summary>
    public bool IsFromEarlierRelease { get; init; }

    public static bool HasVpnPort(PodTemplate pod) =>
        !pod.HostPorts.IsDefaultOrEmpty && pod.HostPorts.Any(port => port is { Number: VpnPort, Protocol: PortProtocol.Udp });

    public PathStatus? PathTo(string peer) => Paths.FirstOrDefault(path => path.Peer == peer);

    /// <inheritdoc/>
    public bool Equals(NetworkStatus? other) => other is not null && Machine == other.Machine && HasResponder == other.HasResponder
        && Key == other.Key && Port == other.Port && KeyProblem == other.KeyProblem && IsMapped == other.IsMapped
        && UsesPodAddress == other.UsesPodAddress && IsPortTaken == other.IsPortTaken && Paths.SequenceEqual(other.Paths)
        && PlainPeers.SequenceEqual(other.PlainPeers) && EarlierPeers.SequenceEqual(other.EarlierPeers)
        && IsFromEarlierRelease == other.IsFromEarlierRelease;

    /// <inheritdoc/>
    public override int GetHashCode() => Paths.Length;
}

/// <summary>Another machine that has pods.</summary>
/// <param name="Name">The node that manages its network.</param>
/// <param name="Ranges">The pod ranges of its nodes, that node's first.</param>
sealed record PodPeer(string Name, NodeAddress Address, ImmutableArray<Ipv4Range> Ranges)
{
    /// <summary>Its own, without the paths. Null for a node without the kernel network.</summary>
    public NetworkStatus? Status { get; init; }

    /// <summary>It is about to publish its status.</summary>
    public bool IsStarting { get; init; }

    /// <summary>Its node runs, so a probe without a response says something about the path.</summary>
    public bool IsResponsive { get; init; }

    /// <summary>Its key, if both machines have <c>--encrypt</c>; else empty.</summary>
    public string RequiredKey { get; init; } = "";

    /// <summary>What it says about its path to this machine; null if that works as expected.</summary>
    public PathStatus? Reverse { get; init; }

    /// <summary>Where other members see its WireGuard packets come from, in ordinal order.</summary>
    public ImmutableArray<string> Endpoints { get; init; } = [];

    /// <summary>The member through which both would relay; empty for none.</summary>
    public string Relay { get; init; } = "";

    /// <summary>How many machines cannot reach it. A rise may mean that its address has changed.</summary>
    public int Complaints { get; init; }

    /// <summary>The first address of its range, which no pod has. It belongs to the machine, and probes go there.</summary>
    public Ipv4 PodAddress => Ranges[0].First;

    public string Key => RequiredKey.Length > 0 ? RequiredKey : Status?.Key ?? "";

    public ushort Port => Status?.Port ?? NetworkStatus.DefaultPort;

    public bool IsTested => Status is { HasResponder: true };

    /// <inheritdoc/>
    public bool Equals(PodPeer? other) => other is not null && Name == other.Name && Address == other.Address
        && Ranges.SequenceEqual(other.Ranges) && Status == other.Status && IsStarting == other.IsStarting
        && IsResponsive == other.IsResponsive && RequiredKey == other.RequiredKey && Reverse == other.Reverse
        && Endpoints.SequenceEqual(other.Endpoints) && Relay == other.Relay && Complaints == other.Complaints;

    /// <inheritdoc/>
    public override int GetHashCode() => (int)StableHash.Of(Name);
}

/// <summary>This machine and the others, as far as the paths between them go.</summary>
/// <param name="Stored">What this node has published last, perhaps before a restart; null for nothing.</param>
/// <param name="Peers">In order of name.</param>
sealed record PathPlan(string Name, NodeAddress Address, NetworkStatus? Stored, ImmutableArray<PodPeer> Peers)
{
    public static readonly PathPlan None = new("", NodeAddress.None, null, []);

    /// <summary>The nodes that hold a range and are down. What is known about the paths to them is kept.</summary>
    public ImmutableArray<string> Absent { get; init; } = [];

    /// <summary>A pod of this machine has <see cref="NetworkStatus.VpnPort"/> as a host port.</summary>
    public bool NeedsVpnPort { get; init; }

    /// <inheritdoc/>
    public bool Equals(PathPlan? other) => ReferenceEquals(this, other) || (other is not null && Name == other.Name
        && Address == other.Address && Stored == other.Stored && Peers.SequenceEqual(other.Peers) && Absent.SequenceEqual(other.Absent)
        && NeedsVpnPort == other.NeedsVpnPort);

    /// <inheritdoc/>
    public override int GetHashCode() => Peers.Length;
}
