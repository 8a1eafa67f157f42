using System.Collections.Immutable;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Core.Network;

/// <summary>What the kernel needs for one peer.</summary>
/// <param name="Kind">What carries the pods' traffic; null for nothing.</param>
/// <param name="Mtu">Of its routes.</param>
sealed record PeerRoute(string Name, NodeAddress Address, ImmutableArray<Ipv4Range> Ranges, PathKind? Kind, int Mtu)
{
    /// <summary>Probes may take a plain route, though pods do not.</summary>
    public bool TestsRoute { get; init; }

    public bool NeedsVxlan { get; init; }

    /// <summary>Empty if WireGuard is not needed.</summary>
    public string Key { get; init; } = "";

    public string Endpoint { get; init; } = "";

    public int KeepAliveSeconds { get; init; }

    /// <summary>The largest packet inside WireGuard.</summary>
    public int TunnelMtu { get; init; }

    /// <summary>The peer that forwards, if the kind is a relay.</summary>
    public string Relay { get; init; } = "";

    /// <inheritdoc/>
    public bool Equals(PeerRoute? other) => other is not null && Name == other.Name && Address == other.Address
        && Ranges.SequenceEqual(other.Ranges) && Kind == other.Kind && Mtu == other.Mtu && TestsRoute == other.TestsRoute
        && NeedsVxlan == other.NeedsVxlan && Key == other.Key && Endpoint == other.Endpoint
        && KeepAliveSeconds == other.KeepAliveSeconds && TunnelMtu == other.TunnelMtu && Relay == other.Relay;

    /// <inheritdoc/>
    public override int GetHashCode() => (int)StableHash.Of(Name);
}

/// <summary>
/// Chooses the path of pod traffic to each other machine by testing it, because a gossip response proves nothing about pods. A path is
/// tested when something about it changes, while pods use it, and when their connections get no response.
/// </summary>
/// <remarks>Times are monotonic milliseconds. Not thread-safe.</remarks>
sealed class PathSelector
{
    /// <summary>A failure that ends sooner, as while a peer sets up its routes, is not worth an alert.</summary>
    public const long ReportAfterMs = 6_000;

    /// <summary>An upgraded pair uses VXLAN until its first WireGuard handshake.</summary>
    const long ReportPlainTextAfterMs = 15_000;

    /// <summary>One peer gets a small probe in each interval, and every twelfth is full-size: about 25 bytes a second in all.</summary>
    const long IdleIntervalMs = 10_000, FullIdleEvery = 12;

    /// <summary>The responses to more rounds at once could overflow the socket's buffer.</summary>
    const int MaxOpenRounds = 32;

    /// <summary>Behind NAT, only a machine's own packets tell peers its new address. Elsewhere WireGuard's usual 25 s do.</summary>
    const int NatKeepAliveSeconds = 4, KeepAliveSeconds = 25;

    readonly SortedDictionary<string, PodPath> paths = new(StringComparer.Ordinal);
    readonly Dictionary<Ipv4, PodPath> byRange = []; // looked up only
    List<PathStatus> remembered = [];
    HashSet<string> plainPeers = [], earlierPeers = [];
    LocalMachine? local;
    long idleAt, idleRounds;

    public IEnumerable<PodPath> Paths => paths.Values;

    public bool UsesPodAddress => local is { Status.UsesPodAddress: true };

    public PodPath? Find(string peer) => paths.GetValueOrDefault(peer);

    /// <summary>The path to the machine whose range has the address.</summary>
    public PodPath? Find(Ipv4 pod) => byRange.GetValueOrDefault(Ipv4Range.Around(pod, AddressPlan.PodRangeBits).First);

    public void Update(LocalMachine machine, PathPlan plan, Func<PodPeer, PeerLocation> locate, long now)
    {
        if (local is null) idleAt = now + IdleIntervalMs;
        var usesPodAddress = local is null ? plan.Stored is { UsesPodAddress: true } : UsesPodAddress;
        local = machine with { Status = machine.Status with { UsesPodAddress = usesPodAddress } };
        var names = plan.Peers.Select(peer => peer.Name).ToHashSet(StringComparer.Ordinal);
        foreach (var gone in paths.Keys.Where(name => !names.Contains(name)).ToList()) paths.Remove(gone);
        remembered =
        [
            .. from path in plan.Stored?.Paths ?? []
               where path.WasEncrypted && plan.Absent.Contains(path.Peer)
               select new PathStatus(path.Peer, PathKind.WireGuard) { WasEncrypted = true, Endpoint = path.Endpoint },
        ];
        byRange.Clear();
        plainPeers = PeersBeforeUpgrade(plan, locate, stored => stored.PlainPeers).ToHashSet(StringComparer.Ordinal);
        earlierPeers = PeersBeforeUpgrade(plan, locate, stored => stored.EarlierPeers).ToHashSet(StringComparer.Ordinal);
        foreach (var peer in plan.Peers)
        {
            var location = locate(peer) with { KeepsPlainText = plainPeers.Contains(peer.Name) };
            if (paths.TryGetValue(peer.Name, out var path)) path.Update(local, peer, location, now);
            else paths[peer.Name] = path = new PodPath(local, peer, location, plan.Stored?.PathTo(peer.Name), now);
            foreach (var range in peer.Ranges) byRange[range.First] = path;
        }
        DecideSource(now);
    }

    /// <summary>Ends the rounds that have timed out. The caller then applies <see cref="Routes"/>, before it starts new ones.</summary>
    public void EndRounds(long now)
    {
        foreach (var path in paths.Values)
            if (path.IsOpen && path.DueAt <= now) path.EndRound(now);
        DecideSource(now);
    }

    /// <returns>The probes to send.</returns>
    public List<PathProbe> StartRounds(long now)
    {
        if (now >= idleAt) CheckIdlePath(now);
        List<PathProbe> probes = [];
        var open = paths.Values.Count(path => path.IsOpen);
        foreach (var path in paths.Values.Where(path => !path.IsOpen && path.DueAt <= now).OrderBy(path => path.DueAt))
            if (open++ < MaxOpenRounds) path.StartRound(now, probes);
        return probes;
    }

    /// <summary>When there is something to do, unless a response comes first.</summary>
    public long NextDue()
    {
        if (paths.Count == 0) return PodPath.Never;
        var isFull = paths.Values.Count(path => path.IsOpen) >= MaxOpenRounds;
        return paths.Values.Where(path => path.IsOpen || !isFull).Select(path => path.DueAt).Append(idleAt).Min();
    }

    public ImmutableArray<PeerRoute> Routes() => [.. paths.Values.Select(RouteOf)];

    /// <summary>What to publish.</summary>
    public NetworkStatus Status(long now) => local!.Status with
    {
        Paths =
        [
            .. paths.Values.Where(IsWorthPublishing).Select(path => StatusOf(path, now)).Concat(remembered)
                .OrderBy(path => path.Peer, StringComparer.Ordinal),
        ],
        PlainPeers = [.. plainPeers.Where(MayNeedPlainText).Order(StringComparer.Ordinal)],
        EarlierPeers = [.. earlierPeers.Where(MayBePublic).Order(StringComparer.Ordinal)],
    };

    public (string Problem, string Remedy)? Diagnose(PodPath path) => PathDiagnosis.Of(local!, path);

    /// <summary>An upgrade cuts no pair. Each list is made once, from the peers of the earlier release, and then only shrinks.</summary>
    static IEnumerable<string> PeersBeforeUpgrade(
        PathPlan plan, Func<PodPeer, PeerLocation> locate, Func<NetworkStatus, ImmutableArray<string>> listOf)
    {
        if (plan.Stored is not { } stored) return plan.Peers.Where(peer => locate(peer).RoutedBy is not null).Select(peer => peer.Name);
        var known = plan.Peers.Select(peer => peer.Name).Concat(plan.Absent);
        return stored.IsFromEarlierRelease ? known : listOf(stored).Intersect(known);
    }

    bool MayNeedPlainText(string peer) => Find(peer) is null or { Options.IsPublic: true, WasEncrypted: false };

    bool MayBePublic(string peer) => Find(peer) is not { } path || path.Peer.Address.IsPublicIpv4();

    void CheckIdlePath(long now)
    {
        idleAt = now + IdleIntervalMs;
        if (paths.Count == 0) return;
        idleRounds++;

        // Full-size probes have their own turns, or some peers would never get one.
        if (idleRounds % FullIdleEvery == 0) paths.Values.ElementAt((int)(idleRounds / FullIdleEvery % paths.Count)).Check(now);
        else paths.Values.ElementAt((int)((idleRounds - idleRounds / FullIdleEvery) % paths.Count)).CheckIdle(now);
    }

    /// <summary>It is never undone, because pods and their policies should not see the source change back and forth.</summary>
    void DecideSource(long now)
    {
        if (local is null || UsesPodAddress) return;
        var isNeeded = paths.Values.Any(path => path.DropsMachineResponses
            || (path.Kind == PathKind.Vxlan && (local.Status.IsMapped || path.Peer.Status is { IsMapped: true })));
        if (!isNeeded) return;
        local = local with { Status = local.Status with { UsesPodAddress = true } };
        foreach (var path in paths.Values) path.Update(local, now);
    }

    PeerRoute RouteOf(PodPath path)
    {
        var peer = path.Peer;
        var hasRelay = Find(path.Relay) is { } relay && relay.IsPrepared(PathKind.WireGuard);
        var kind = path.Kind == PathKind.Relay && !hasRelay ? PathKind.WireGuard : path.Kind;
        var route = new PeerRoute(peer.Name, peer.Address, peer.Ranges, kind, path.Mtu)
        {
            TestsRoute = kind != PathKind.Route && path.IsPrepared(PathKind.Route),
            NeedsVxlan = path.IsPrepared(PathKind.Vxlan),
            Relay = kind == PathKind.Relay ? path.Relay : "",
        };
        if (!path.IsPrepared(PathKind.WireGuard)) return route;
        var mayBeBehindNat = path.CrossesNat || path.IsDown || kind == PathKind.Relay;
        return route with
        {
            Key = peer.Key,
            Endpoint = path.WantedEndpoint,
            KeepAliveSeconds = mayBeBehindNat ? NatKeepAliveSeconds : KeepAliveSeconds,
            TunnelMtu = path.Options.MtuOf(PathKind.WireGuard),
        };
    }

    static bool IsWorthPublishing(PodPath path)
    {
        if (!path.Peer.IsTested) return false;
        if (path.IsDown || path.LoweredMtu > 0 || path.Endpoint.Length > 0 || path.Kind is not { } kind) return true;

        // Services call a public server's hostNetwork pods through the tunnel only if they know of it.
        var isRequiredInPrivate = path.Peer.RequiredKey.Length > 0 && !path.Peer.Address.IsPublicIpv4();
        var isExpected = kind == PathKind.WireGuard ? isRequiredInPrivate : !path.Options.IsExposed(kind);
        return !isExpected || path.Options.RankOf(kind) > 0;
    }

    PathStatus StatusOf(PodPath path, long now)
    {
        var wait = path.IsDown ? ReportAfterMs : path.Options.CanEncrypt ? ReportPlainTextAfterMs : 0;
        var hasLasted = now - path.Since >= wait;

        // A machine that is switched off has no problem with its path.
        var diagnosis = hasLasted && path.Peer.IsResponsive ? Diagnose(path) : null;
        return new PathStatus(path.Peer.Name, path.Kind ?? PathKind.WireGuard)
        {
            Mtu = path.LoweredMtu,
            IsDown = path.IsDown,
            WasEncrypted = path.WasEncrypted,
            Endpoint = path.Endpoint,
            Relay = path.Relay,
            Problem = diagnosis?.Problem ?? "",
            Remedy = diagnosis?.Remedy ?? "",
        };
    }
}
