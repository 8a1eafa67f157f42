using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using Gossip.Node.Transport.Routing;

namespace Gossip.Node.Transport.Nat;

/// <summary>
/// Stands between the node and its UDP socket. It passes datagrams through the <see cref="PlainFirstRouter"/> where a NAT may be in the
/// way, and tells streams what that has learned of each path. Thread-safe.
/// </summary>
sealed class RoutedDatagrams(SocketTransport transport, RouterDriver driver, CallBacks calls) : IArrivals
{
    readonly HashSet<string> blockedCallers = [];
    FirewallEvidence firewall = new();
    PlainFirstRouter? router;
    IArrivals node = null!;

    /// <summary>Until a routed packet has arrived, every peer is at its address.</summary>
    volatile bool hasSeenRouting;

    public RouterDriver Driver => driver;

    NodeAddress Address => transport.Address;

    /// <summary>Use it within the router's lock.</summary>
    PlainFirstRouter Router
    {
        get
        {
            var inner = driver.Router;
            if (router is not null) return router;
            inner.IsTranslated = transport.IsTranslated;
            return router = new PlainFirstRouter(inner, (to, datagram) => transport.Datagrams.Send(to, datagram));
        }
    }

    /// <returns>What the sockets report to.</returns>
    public IArrivals DeliverTo(IArrivals node)
    {
        this.node = node;
        return this;
    }

    public void Send(NodeAddress to, ReadOnlySpan<byte> datagram)
    {
        if (!hasSeenRouting && Address.SharesNetworkWith(to))
        {
            transport.Datagrams.Send(to, datagram);
            return;
        }
        lock (driver.Gate) Router.Send(to, datagram, Environment.TickCount64);
    }

    public void SendRouted(NodeAddress to, PacketKind kind, ReadOnlySpan<byte> body)
    {
        lock (driver.Gate) driver.Router.Send(to, kind, body, Environment.TickCount64);
    }

    /// <summary>What is known of the way to a peer. It also starts the search for one, if need be.</summary>
    public PeerPath PathTo(NodeAddress peer)
    {
        lock (driver.Gate)
        {
            var route = Router.Prepare(peer, Environment.TickCount64);
            var path = route?.Path ?? new NetworkPath(peer, IsRelayed: false);
            var isAtItsAddress = Router.IsAtItsAddress(peer);
            return new PeerPath(peer, route?.Node ?? (isAtItsAddress ? route?.Hello.Node : null), path, isAtItsAddress,
                driver.Router.IsBehindNat);
        }
    }

    /// <summary>Members that may relay a stream to the peer. The one that relays its datagrams comes first.</summary>
    public List<NodeAddress> RelaysTo(NodeAddress peer)
    {
        lock (driver.Gate)
        {
            var routes = driver.Router.Routes;
            var target = routes.Get(peer);
            var current = routes.All.Where(one => one.Node is not null && target.Path == one.Path with { IsRelayed = true });
            return [.. current.Where(one => !one.Path.IsRelayed).Union(routes.PickRelays(target, Address)).Select(one => one.Address)];
        }
    }

    public bool IsAtItsAddress(NodeAddress peer)
    {
        lock (driver.Gate) return Router.IsAtItsAddress(peer);
    }

    /// <summary>The caller has the right address and still cannot connect. A firewall like that needs keep-alives, as a NAT does.</summary>
    public void OnBlockedCaller(NodeAddress caller, long now)
    {
        lock (driver.Gate)
        {
            blockedCallers.Add(caller.Host);
            firewall.Add(now);
            driver.Router.SetFirewall(firewall.IsConclusive);
        }
    }

    /// <summary>A machine that needed a call back has connected after all. So its dials were slow, or the firewall is open now.</summary>
    public void OnAccepted(NodeAddress from)
    {
        lock (driver.Gate)
        {
            if (blockedCallers.Count == 0 || !blockedCallers.Contains(from.Host)) return;
            blockedCallers.Clear();
            firewall = new FirewallEvidence();
            driver.Router.SetFirewall(false);
        }
    }

    void IArrivals.DatagramArrived(NodeAddress from, ReadOnlySpan<byte> payload)
    {
        if (hasSeenRouting || !Address.SharesNetworkWith(from) || Hello.Is(payload))
            lock (driver.Gate)
                if (!Router.ReceivePlain(from, payload, Environment.TickCount64)) return;
        node.DatagramArrived(from, payload);
    }

    public void OnRouted(NodeAddress endpoint, ReadOnlySpan<byte> packet)
    {
        if (!PacketHeader.TryRead(ref packet, out var header) || packet.Length > Limits.DatagramPayload)
        {
            node.Rejected(endpoint, Reject.Malformed);
            return;
        }
        hasSeenRouting = true;
        lock (driver.Gate)
            if (!Router.ReceiveRouted(endpoint, header, packet, Environment.TickCount64)) return;
        if (header.Kind == PacketKind.Datagram) node.DatagramArrived(header.From, packet);
        else if (header.Hop != Hop.Direct || !CallRequest.TryRead(packet, out var call)) return;
        else if (header.Kind == PacketKind.Calling) calls.OnCalling(call);
        else if (header.Kind == PacketKind.Call) OnCall(endpoint, header, call);
    }

    void OnCall(NodeAddress endpoint, PacketHeader header, CallRequest call)
    {
        lock (driver.Gate)
        {
            if (call.Callee != driver.Router.Node) return;
            if (header.Other == Address) OnBlockedCaller(endpoint, Environment.TickCount64);
        }
        transport.Answer(header.From, endpoint, call);
    }

    ValueTask IArrivals.FrameArrivedAsync(NodeAddress from, ReadOnlyMemory<byte> payload, CancellationToken cancel) =>
        node.FrameArrivedAsync(from, payload, cancel);

    void IArrivals.StreamFailed(NodeAddress to, StreamFailure why)
    {
        if (!hasSeenRouting)
        {
            node.StreamFailed(to, why);
            return;
        }
        // On another thread, because the socket may report this in the middle of the router's own send.
        ThreadPool.QueueUserWorkItem(_ =>
        {
            if (IsAtItsAddress(to)) node.StreamFailed(to, why);
        });
    }

    void IArrivals.Rejected(NodeAddress from, Reject why) => node.Rejected(from, why);
}
