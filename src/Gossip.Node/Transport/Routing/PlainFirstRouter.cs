using Gossip.Core.Primitives;

namespace Gossip.Node.Transport.Routing;

delegate void SendDatagram(NodeAddress endpoint, ReadOnlySpan<byte> datagram);

/// <summary>
/// Sends datagrams without a header, and leaves to the <see cref="Router"/> only the peers that need it. A node
/// sends one <see cref="Hello"/> to each peer on another network. If a response shows a NAT, the node routes to every peer that
/// understands it, and they route back. So a cluster without NAT never routes.
/// </summary>
/// <remarks>It sees only authentic datagrams. Not thread-safe. Times are monotonic milliseconds.</remarks>
sealed class PlainFirstRouter
{
    /// <summary>A peer that is present and ignores several hellos gets one only rarely.</summary>
    const int HelloMs = 250, MaxIgnored = 5, RareHelloMs = 30_000;

    /// <summary>A peer that sends plain datagrams and ignores this many rounds of pings gets plain datagrams again.</summary>
    const int RoundsUntilPlain = 5;

    readonly Router router;
    readonly SendDatagram sendPlain;

    public PlainFirstRouter(Router router, SendDatagram sendPlain)
    {
        this.router = router;
        this.sendPlain = sendPlain;
        router.Introduce = Introduce;
    }

    public void Send(NodeAddress to, ReadOnlySpan<byte> datagram, long now)
    {
        var route = Find(to);
        if (route is { Node: not null })
        {
            router.Send(to, PacketKind.Datagram, datagram, now);
            return;
        }
        if (route is not null) Explore(route, now);
        if (to != router.TakenAddress) sendPlain(to, datagram);
    }

    /// <summary>Like <see cref="Send"/> without a datagram, for a stream that is about to be opened.</summary>
    /// <returns>Null for a peer on this network, in a cluster without NAT.</returns>
    public Route? Prepare(NodeAddress to, long now)
    {
        var route = Find(to);
        if (route is { Node: not null }) router.Refresh(route, now);
        else if (route is not null) Explore(route, now);
        return route;
    }

    /// <summary>Whether whatever listens or refuses at this address is the peer, and not a stranger with its private address.</summary>
    public bool IsAtItsAddress(NodeAddress peer) => router.Routes.Find(peer) switch
    {
        { Node: not null } route => route.IsPlain,
        { Hello.IsPresent: true } => true,
        _ => !router.IsBehindNat,
    };

    /// <returns>True if the datagram is for the layer above.</returns>
    public bool ReceivePlain(NodeAddress endpoint, ReadOnlySpan<byte> datagram, long now)
    {
        if (Hello.Is(datagram))
        {
            router.Routes.Get(endpoint).Hello.Node = Hello.NodeOf(datagram);
            SendSeen(endpoint, isSecond: false);
            return false;
        }
        if (router.Routes.Find(endpoint) is not { } route) return true;
        // The peer may not have accepted this node's address yet, and the node must not begin under one that it will lose.
        if (router.IsBehindNat && route is { Node: not null, HeardAt: Route.Never, UnansweredRounds: < RoundsUntilPlain }) return false;
        route.Hello.IsPresent = true;
        if (route.Node is not null && route.UnansweredRounds >= RoundsUntilPlain) Forget(route);
        if (route.Node is null) router.OnHeard(route, now);
        // A newcomer on this network has the address of a member elsewhere. The router settles that once it has heard both.
        else if (!route.IsPlain) Introduce(route, now);
        return true;
    }

    /// <returns>True if the body is for the layer above.</returns>
    public bool ReceiveRouted(NodeAddress endpoint, in PacketHeader header, ReadOnlySpan<byte> body, long now)
    {
        if (header.Kind != PacketKind.Seen) return router.Receive(endpoint, header, body, now);
        if (header.Hop == Hop.Direct) OnSeen(endpoint, header, isSecond: body is [1], now);
        return false;
    }

    Route? Find(NodeAddress to) =>
        router.IsBehindNat || !router.Address.SharesNetworkWith(to) ? router.Routes.Get(to) : router.Routes.Find(to);

    void Explore(Route route, long now)
    {
        if (router.IsBehindNat)
        {
            Introduce(route, now);
            router.OnUsed(route, now);
            return;
        }
        route.UsedAt = now;
        if (route.Hello.AnsweredFor != router.Address && !router.Address.SharesNetworkWith(route.Address)) SendHello(route, now);
    }

    void Introduce(Route route, long now)
    {
        route.Hello.IsWanted = true;
        SendHello(route, now);
    }

    void SendHello(Route route, long now)
    {
        var state = route.Hello;
        if (route.Address == router.TakenAddress) return;
        if (now - state.SentAt < (state.Ignored < MaxIgnored ? HelloMs : RareHelloMs)) return;
        state.SentAt = now;
        if (state.IsPresent) state.Ignored++;
        Span<byte> hello = stackalloc byte[Hello.Length];
        Hello.Write(router.Node, hello);
        sendPlain(route.Address, hello);
    }

    void OnSeen(NodeAddress endpoint, in PacketHeader header, bool isSecond, long now)
    {
        // A seed may be known by another address than its own, such as its public one. But a node that was renamed has given this one up.
        var wasRenamed = header.From != endpoint && header.From with { Port = endpoint.Port } == endpoint;
        if (!wasRenamed && router.Routes.Find(endpoint) is { } asked)
        {
            OnAnswered(asked.Hello);
            asked.Hello.IsPresent = true;
        }
        if (header.Node == router.Node) return;
        router.OnSeenAs(header.Other);
        var route = router.Routes.Get(header.From);
        OnAnswered(route.Hello);
        route.Hello.Node = header.Node;
        if (router.IsBehindNat || route.Hello.IsWanted || route.Node is not null) BeginRouting(route, endpoint, header, now);
        // The peer may be the one behind NAT, as a cloud server with a mapped address is. Only it can tell.
        else if (header.From != endpoint && !isSecond) SendSeen(endpoint, isSecond: true);
    }

    void BeginRouting(Route route, NodeAddress endpoint, in PacketHeader seen, long now)
    {
        var isNew = route.Node is null;
        // If the peer has this node's address, the ping makes it say so. The one who asked is the newcomer, and gives way.
        if (seen.From != router.Address) router.Receive(endpoint, seen, [], now);
        router.Ping(route, new NetworkPath(endpoint, IsRelayed: false));
        if (!isNew || route.Node is null) return;
        // A hello leaves no route at the peer. So the pings go on until one has come back.
        route.HeardAt = Route.Never;
        router.OnUsed(route, now);
    }

    void OnAnswered(HelloState state)
    {
        state.AnsweredFor = router.Address;
        state.Ignored = 0;
    }

    void SendSeen(NodeAddress endpoint, bool isSecond) =>
        router.Send(new NetworkPath(endpoint, IsRelayed: false), endpoint, PacketKind.Seen, [isSecond ? (byte)1 : (byte)0]);

    static void Forget(Route route)
    {
        route.Node = null;
        route.Hello.Node = null;
        route.Path = new NetworkPath(route.Address, IsRelayed: false);
    }
}
