using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Core.Network;

/// <summary>This machine, as its kernel describes it.</summary>
/// <param name="Status">Without paths.</param>
/// <param name="Mtu">Of the device that has its address.</param>
sealed record LocalMachine(string Name, NodeAddress Address, NetworkStatus Status, int Mtu)
{
    /// <summary>Its probes can be sent, and its status is published, so that peers can know how to respond.</summary>
    public bool CanProbe { get; init; }
}

/// <summary>Where a peer is, as this machine's kernel and transport describe it.</summary>
/// <param name="LinkMtu">Of the device on whose network the peer's address is; 0 if there is none.</param>
sealed record PeerLocation(int LinkMtu)
{
    public bool IsOnLink => LinkMtu > 0;

    /// <summary>A route without a gateway leads to its address.</summary>
    public bool IsAdjacent { get; init; }

    /// <summary>Where its gossip comes from, or else its address, if there seems to be a NAT between the two. Otherwise null.</summary>
    public NodeAddress? SeenAt { get; init; }

    /// <summary>How the kernel routes its pods at present, perhaps since an earlier release; null unless that is in plain text.</summary>
    public PathKind? RoutedBy { get; init; }

    /// <summary>It is one of the <see cref="NetworkStatus.PlainPeers"/>.</summary>
    public bool KeepsPlainText { get; init; }
}

/// <summary>The kinds of path that may lead to one peer, and their sizes.</summary>
sealed class PathOptions
{
    /// <summary>20 bytes of IPv4, 8 of UDP, 8 of VXLAN and 14 of Ethernet.</summary>
    public const int VxlanOverhead = 50;

    /// <summary>20 bytes of IPv4, 8 of UDP, 16 of WireGuard's header and 16 of its tag. IPv6 takes 20 more.</summary>
    const int WireGuardOverhead = 60, Ipv6Surplus = 20;

    const int InternetMtu = 1500;

    readonly int linkMtu, vxlanMtu, wireGuardMtu;

    /// <param name="crossesNat">A NAT is known to be between the two, so nothing but WireGuard can work.</param>
    /// <param name="wasEncrypted">See <see cref="PathStatus.WasEncrypted"/>.</param>
    public PathOptions(LocalMachine local, PodPeer peer, PeerLocation location, bool crossesNat, bool wasEncrypted)
    {
        var isRequired = peer.RequiredKey.Length > 0;
        HasIpv4 = local.Address.IsV4 && peer.Address.IsV4;
        CanEncrypt = isRequired || (peer.IsTested && local.Status.Key.Length > 0 && peer.Key.Length > 0 && peer.Key != local.Status.Key);
        IsPublic = HasIpv4 && (local.Address.IsPublicIpv4() || peer.Address.IsPublicIpv4());
        var isMapped = local.Status.IsMapped || peer.Status is { IsMapped: true };
        var isOnOwnNetwork = location is { IsAdjacent: true, IsOnLink: false };
        LeavesPrivateNetwork = IsPublic || (isMapped && !isOnOwnNetwork);

        List<PathKind> kinds = [];

        // Across NAT, a private address is nobody's or a stranger's. But gossip only hints at a NAT, so a path that is in use stays.
        var mustEncrypt = IsPublic && (wasEncrypted || !location.KeepsPlainText);
        var allowsPlainText = HasIpv4 && !isRequired && !crossesNat && !mustEncrypt;
        var isNear = location.SeenAt is null;
        var mayHaveTwoAddresses = location.SeenAt is { } seen && seen != peer.Address && !seen.IsPublicIpv4();
        var isLastResort = mayHaveTwoAddresses && !CanEncrypt && !LeavesPrivateNetwork && !wasEncrypted;
        var allowsVxlan = allowsPlainText && (isNear || location.RoutedBy == PathKind.Vxlan || isLastResort);
        var allowsRoute = allowsPlainText && location.IsOnLink && (isNear || location.RoutedBy == PathKind.Route);
        if (allowsRoute && !IsPublic) kinds.Add(PathKind.Route);
        if (allowsVxlan && !LeavesPrivateNetwork) kinds.Add(PathKind.Vxlan);
        if (CanEncrypt) kinds.Add(PathKind.WireGuard);

        // A cluster of an earlier release may have only VXLAN's port open. It keeps working, with a warning.
        if (allowsRoute && IsPublic) kinds.Add(PathKind.Route);
        var isRolledBack = peer.Status is null;
        if (allowsVxlan && LeavesPrivateNetwork && (!wasEncrypted || isRolledBack)) kinds.Add(PathKind.Vxlan);
        Kinds = peer.IsTested ? kinds : [.. kinds.Take(1)];

        linkMtu = location.LinkMtu;
        vxlanMtu = local.Mtu - VxlanOverhead;
        var outerMtu = isRequired && !crossesNat ? local.Mtu : Math.Min(local.Mtu, InternetMtu);
        wireGuardMtu = outerMtu - WireGuardOverhead - (HasIpv4 ? 0 : Ipv6Surplus);
    }

    /// <summary>In order of preference. A relay is not listed: it is what WireGuard falls back to.</summary>
    public List<PathKind> Kinds { get; }

    public bool HasIpv4 { get; }

    public bool CanEncrypt { get; }

    /// <summary>One of the two has a public IPv4 address. Their link may then be a provider's, which strangers share.</summary>
    public bool IsPublic { get; }

    public bool LeavesPrivateNetwork { get; }

    public bool Allows(PathKind kind) => Kinds.Contains(kind == PathKind.Relay ? PathKind.WireGuard : kind);

    /// <summary>Lower is better. A relay comes right after direct WireGuard.</summary>
    public int RankOf(PathKind kind) => kind == PathKind.Relay ? RankOf(PathKind.WireGuard) + 1 : 2 * Kinds.IndexOf(kind);

    public bool IsExposed(PathKind kind) => kind == PathKind.Vxlan ? LeavesPrivateNetwork : kind == PathKind.Route && IsPublic;

    /// <summary>The largest packet that the path's devices take.</summary>
    public int MtuOf(PathKind kind) => kind switch
    {
        PathKind.Route => linkMtu,
        PathKind.Vxlan => vxlanMtu,
        _ => wireGuardMtu,
    };
}
