using System.Buffers.Binary;
using System.Net;
using Gossip.Core.Primitives;
using Gossip.Core.Wire;

namespace Gossip.Node.Transport.Routing;

/// <summary>What a <see cref="Router"/> does to the world. Called within the router's calls.</summary>
interface IRouterEffects
{
    void Send(NodeAddress endpoint, ReadOnlySpan<byte> packet);

    /// <summary>Asks for a call of <see cref="Router.Tick"/> in <see cref="Router.TickMs"/>.</summary>
    void ScheduleTick();

    /// <summary><see cref="Router.KeepAlive"/> must be called about every second, for as long as the node is behind NAT.</summary>
    void NatDetected(NodeAddress seenAs);

    void AddressTaken(NodeAddress replacement);

    /// <summary>A NAT between this node and the peer has a new mapping, so TCP connections between the two are dead.</summary>
    void MappingChanged(NodeAddress peer);
}

/// <summary>
/// Gets packets to members, through NAT if need be. A packet goes the way that the peer's packets came. When a peer stays silent, it is
/// pinged through other members too. Such a relay tells each side the other's public endpoint, and both send there at once, which opens
/// most NATs (Ford, Srisuresh, Kegel: "Peer-to-peer communication across network address translators", 2005). If that fails, the packets
/// keep going through the relay. A relay keeps no state for this, so any member can replace it.
/// </summary>
/// <remarks>It sees only authentic packets. Not thread-safe. Times are monotonic milliseconds.</remarks>
/// <param name="node">Random for each process, so that even two nodes with the same name and address are told apart.</param>
/// <param name="nameHash">Chooses the replacement for an address that is taken.</param>
sealed class Router(uint node, uint nameHash, NodeAddress address, IRouterEffects effects)
{
    public const int TickMs = 150;

    /// <summary>Well below the 30 s after which Linux forgets a UDP mapping that has had no reply.</summary>
    public const int KeepAliveMs = 10_000;

    /// <summary>A path that was heard from this recently is assumed to work.</summary>
    const int FreshMs = 1000;

    /// <summary>Pings go out on every tick at first, then once a second, and end when nobody has sent to the address for a while.</summary>
    const int QuickRounds = 6, SlowRoundMs = 1000, SearchMs = 3000;

    /// <summary>How long the holder of an address has to respond before another node gets it.</summary>
    const int HandoverMs = 500;

    /// <summary>Replacement ports come from the dynamic range, 49152 to 65535.</summary>
    const int FirstDynamicPort = 49152;

    readonly RouteTable routes = new();
    readonly HashSet<Route> waiting = []; // sent to, and not heard from since
    readonly byte[] buffer = new byte[TransportKinds.MaxHeader + Limits.DatagramPayload];
    NodeAddress? translatedHost; // this node's address without the port, when a NAT was last seen
    bool isBehindFirewall;
    long announcedAt = Route.Never;

    public NodeAddress Address { get; set; } = address;

    public uint Node => node;

    /// <summary>Where this node listens, if a member elsewhere has that address. What is sent there comes back to this node.</summary>
    public NodeAddress? TakenAddress { get; private set; }

    public RouteTable Routes => routes;

    /// <summary>Others cannot reach this node first: it is behind NAT, or behind a firewall that lets in only responses.</summary>
    public bool IsBehindNat => translatedHost is not null || isBehindFirewall;

    /// <summary>Whether it takes a NAT for a peer to see this node at that endpoint, which is not its address.</summary>
    public Func<NodeAddress, bool> IsTranslated { get; set; } = seenAs => !IPAddress.IsLoopback(seenAs.ToIPAddress());

    /// <summary>If set, it is called in place of a packet to a peer that was never heard from, which may not understand one.</summary>
    public Action<Route, long>? Introduce { get; set; }

    /// <summary>The current path to a node; null if it was never heard from.</summary>
    public NetworkPath? PathTo(NodeAddress peer) => routes.Find(peer) is { Node: not null } route ? route.Path : null;

    /// <summary>Whether a closed port at this endpoint means that a node is gone. It may be a NAT's, or a stranger's on this LAN.</summary>
    public bool IsRefusalMeaningful(NodeAddress endpoint) =>
        routes.Find(endpoint) is { IsPlain: true } route && (route.Node is not null || !IsBehindNat);

    public void Send(NodeAddress to, PacketKind kind, ReadOnlySpan<byte> body, long now)
    {
        var route = routes.Get(to);
        Send(route.Path, to, kind, body);
        OnUsed(route, now);
    }

    /// <summary>Something was sent to the peer. If it stays silent, other paths are tried.</summary>
    public void OnUsed(Route route, long now)
    {
        route.UsedAt = now;
        if (now - route.HeardAt > FreshMs) AwaitResponse(route, now);
    }

    /// <summary>Makes sure that the peer has a path back to this node, without sending it anything else.</summary>
    public void Refresh(Route route, long now)
    {
        if (now - route.HeardAt > FreshMs) PingPath(route, now);
        OnUsed(route, now);
    }

    public void OnHeard(Route route, long now)
    {
        route.HeardAt = now;
        route.UnansweredRounds = 0;
        waiting.Remove(route);
    }

    /// <summary>Takes the endpoint at which a peer sees this node.</summary>
    public void OnSeenAs(NodeAddress seenAs)
    {
        // While the machine keeps its address, a peer that sees no translation may just be on this side of the NAT.
        var host = Address with { Port = 0 };
        if (translatedHost == host) return;
        if (seenAs == Address) translatedHost = null;
        else if (IsTranslated(seenAs))
        {
            if (!IsBehindNat) effects.NatDetected(seenAs);
            translatedHost = host;
        }
    }

    /// <summary>Takes what is known of a firewall that lets in only responses.</summary>
    public void SetFirewall(bool isPresent)
    {
        if (isPresent && !IsBehindNat) effects.NatDetected(Address);
        isBehindFirewall = isPresent;
    }

    /// <param name="endpoint">Where the packet came from.</param>
    /// <returns>True if the body is for the layer above.</returns>
    public bool Receive(NodeAddress endpoint, in PacketHeader header, ReadOnlySpan<byte> body, long now)
    {
        var path = new NetworkPath(endpoint, header.Hop == Hop.FromRelay);
        var isForMe = header.Hop != Hop.ToRelay;
        if (header.Kind == PacketKind.AddressTaken && isForMe)
        {
            OnAddressTaken(body);
            return false;
        }
        var isPayload = isForMe && header.Kind is not (PacketKind.Ping or PacketKind.Pong);
        if (header.From == Address && header.Node == node) return isPayload; // a seed was this node, by another address
        if (header.From == Address)
        {
            SendAddressTaken(path, header);
            return false;
        }
        var route = routes.Get(header.From);
        if (!Admit(route, path, header, now)) return false;
        if (header.Hop == Hop.Direct) TrackOwnMapping(route, path, header.Other, now);
        var isProof = isForMe && header.Kind == PacketKind.Pong && body.Length == 8
            && BinaryPrimitives.ReadUInt64LittleEndian(body) == route.Nonce;
        Learn(route, path, isProof, now);
        if (!isForMe) Forward(header, endpoint, body, now);
        else if (header.Kind == PacketKind.Ping && body.Length == 8) Send(path, header.From, PacketKind.Pong, body);
        // The introduction: each side gets here, one by the ping and the other by the pong.
        if (path.IsRelayed && !isPayload) PingDirectly(route, header.Other);
        return isPayload;
    }

    /// <summary>Looks for another path to each peer that has not responded.</summary>
    public void Tick(long now)
    {
        waiting.RemoveWhere(route => now - route.UsedAt > SearchMs);
        foreach (var route in waiting)
        {
            if (now - route.PingedAt < (route.UnansweredRounds < QuickRounds ? TickMs / 2 : SlowRoundMs)) continue;
            route.PingedAt = now;
            PingPath(route, now);
            if (!route.IsPlain) Ping(route, new NetworkPath(route.Address, IsRelayed: false));
            // Most datagrams need no response, so on a plain network one direct ping usually settles it.
            if (route.UnansweredRounds++ == 0 && route.IsPlain && !IsBehindNat) continue;
            foreach (var relay in routes.PickRelays(route, Address)) Ping(route, relay.Path with { IsRelayed = true });
        }
        if (waiting.Count > 0) effects.ScheduleTick();
    }

    /// <summary>
    /// Keeps a path to every member open, since nobody can reach a node behind NAT first. A relayed ping also repeats the introduction.
    /// </summary>
    public void KeepAlive(IEnumerable<NodeAddress> members, long now)
    {
        foreach (var route in members.Where(member => member != Address).Select(routes.Get))
        {
            if (waiting.Contains(route)) route.UsedAt = now;
            else if (now - Math.Min(route.HeardAt, route.Path.IsRelayed ? route.PingedAt : route.UsedAt) >= KeepAliveMs)
            {
                (route.UsedAt, route.PingedAt) = (now, now);
                PingPath(route, now);
                AwaitResponse(route, now);
            }
        }
    }

    void AwaitResponse(Route route, long now)
    {
        if (!waiting.Add(route)) return;
        (route.PingedAt, route.UnansweredRounds) = (now, Math.Min(route.UnansweredRounds, 2));
        if (waiting.Count == 1) effects.ScheduleTick();
    }

    /// <summary>Two nodes behind different NATs may have the same private address. The first keeps it for as long as it responds.</summary>
    bool Admit(Route route, NetworkPath path, in PacketHeader header, long now)
    {
        if (route.Node == header.Node) return true;
        if (route.Node is not null && (path != route.Path || path.IsRelayed))
        {
            route.Rival = (now - route.Rival.Last > SearchMs ? now : route.Rival.Since, now);
            if (route.HeardAt > route.Rival.Since)
            {
                SendAddressTaken(path, header);
                route.Rival = (now, now);
                return false;
            }
            if (now - route.Rival.Since < HandoverMs)
            {
                Ping(route, route.Path);
                return false;
            }
        }
        // A connection to the address of a peer that turns out to be elsewhere has reached somebody else.
        if (route.Node is null && path != route.Path) effects.MappingChanged(route.Address);
        route.Node = header.Node;
        route.SeenAs = null;
        Use(route, path);
        return true;
    }

    void Use(Route route, NetworkPath path)
    {
        route.Path = path;
        if (path.IsRelayed || route.IsPlain) return;
        if (route.Mapping is { } before && before != path.Endpoint) effects.MappingChanged(route.Address);
        route.Mapping = path.Endpoint;
    }

    /// <summary>When one peer sees this node at a new endpoint, all others still send to the old one. So each is pinged at once.</summary>
    void TrackOwnMapping(Route route, NetworkPath path, NodeAddress seenAs, long now)
    {
        OnSeenAs(seenAs);
        if (!IsBehindNat || path != route.Path || seenAs == Address || seenAs == route.SeenAs) return;
        var hasChanged = route.SeenAs is not null;
        route.SeenAs = seenAs;
        if (!hasChanged) return;
        effects.MappingChanged(route.Address);
        if (now - announcedAt < FreshMs) return;
        announcedAt = now;
        foreach (var other in routes.All.Where(one => one.Node is not null && now - one.HeardAt < 3 * KeepAliveMs))
        {
            other.UsedAt = now;
            Ping(other, other.Path);
            AwaitResponse(other, now);
        }
    }

    /// <summary>A new path is used once a ping has come back by it. A relay replaces only a path that is silent.</summary>
    void Learn(Route route, NetworkPath path, bool isProof, long now)
    {
        if (path != route.Path)
        {
            if (path.IsRelayed && now - route.HeardAt <= FreshMs) return;
            if (!isProof)
            {
                if (now - route.CheckedAt < TickMs / 2) return;
                route.CheckedAt = now;
                Ping(route, path);
                return;
            }
            route.Nonce = RouteTable.NewNonce();
            Use(route, path);
        }
        OnHeard(route, now);
    }

    void Forward(in PacketHeader header, NodeAddress origin, ReadOnlySpan<byte> body, long now)
    {
        if (Introduce is not null && routes.Get(header.Other) is { Node: null } unknown)
        {
            Introduce(unknown, now);
            return;
        }
        var path = routes.Find(header.Other)?.Path ?? new NetworkPath(header.Other, IsRelayed: false);
        if (!path.IsRelayed) Write(path.Endpoint, header with { Hop = Hop.FromRelay, Other = origin }, body);
    }

    /// <summary>The private address works for a peer on the same LAN, where the NAT may not loop packets back.</summary>
    void PingDirectly(Route route, NodeAddress endpoint)
    {
        Ping(route, new NetworkPath(endpoint, IsRelayed: false));
        if (endpoint != route.Address) Ping(route, new NetworkPath(route.Address, IsRelayed: false));
    }

    /// <summary>The new port only names the node. It follows from the name, so it is the same after a restart.</summary>
    void OnAddressTaken(ReadOnlySpan<byte> body)
    {
        if (body.Length < 4 || BinaryPrimitives.ReadUInt32LittleEndian(body) != node) return;
        body = body[4..];
        if (!PacketHeader.TryReadAddress(ref body, out var taken) || taken != Address) return;
        TakenAddress ??= taken;
        var port = FirstDynamicPort + ((nameHash | 1) + Address.Port) % (ushort.MaxValue + 1 - FirstDynamicPort);
        effects.AddressTaken(Address = Address with { Port = (ushort)port });
    }

    void SendAddressTaken(NetworkPath path, in PacketHeader rival)
    {
        Span<byte> body = stackalloc byte[4 + 19];
        BinaryPrimitives.WriteUInt32LittleEndian(body, rival.Node);
        Send(path, rival.From, PacketKind.AddressTaken, body[..(4 + PacketHeader.WriteAddress(rival.From, body[4..]))]);
    }

    void PingPath(Route route, long now)
    {
        if (route.Node is null && Introduce is not null) Introduce(route, now);
        else Ping(route, route.Path);
    }

    public void Ping(Route route, NetworkPath path)
    {
        Span<byte> nonce = stackalloc byte[8];
        BinaryPrimitives.WriteUInt64LittleEndian(nonce, route.Nonce);
        Send(path, route.Address, PacketKind.Ping, nonce);
    }

    public void Send(NetworkPath path, NodeAddress to, PacketKind kind, ReadOnlySpan<byte> body) => Write(
        path.Endpoint,
        new PacketHeader(kind, path.IsRelayed ? Hop.ToRelay : Hop.Direct, node, Address, path.IsRelayed ? to : path.Endpoint), body);

    void Write(NodeAddress endpoint, in PacketHeader header, ReadOnlySpan<byte> body)
    {
        var length = header.Write(buffer);
        if (body.TryCopyTo(buffer.AsSpan(length))) effects.Send(endpoint, buffer.AsSpan(0, length + body.Length));
    }
}
