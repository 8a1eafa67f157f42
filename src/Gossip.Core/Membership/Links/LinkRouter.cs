using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Links;

/// <summary>
/// Sends all that leaves the <see cref="Outbox"/> by a route that works, so features need not know of broken links. Small datagrams
/// fall back to a relay, large ones to frames, and frames to a tunnel of small datagrams. (protocols/links.md)
/// </summary>
/// <remarks>Messages: <see cref="Relayed"/>, <see cref="Fragment"/>, <see cref="FragmentAck"/>. Timers: TunnelDue.</remarks>
sealed class LinkRouter(IMemberList members, LinkTable links, Outbox outbox) : INodePart, IMemberObserver, IRouter
{
    static readonly TimeSpan MinResend = TimeSpan.FromMilliseconds(50);

    /// <summary>A probe of large datagrams costs 2.4 kB, so a node starts one at most this often.</summary>
    static readonly TimeSpan LargeCheckInterval = TimeSpan.FromSeconds(15);

    readonly Dictionary<NodeId, TunnelSender> senders = []; // looked up only
    readonly Dictionary<NodeId, TunnelReceiver> receivers = []; // looked up only
    Instant? largeCheckedAt;

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.Relayed, MessageKind.Fragment, MessageKind.FragmentAck];

    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.TunnelDue];

    /// <summary>What came through a relay or a tunnel. The machine reads it as if it had come directly.</summary>
    public Queue<(NodeAddress From, ReadOnlyMemory<byte> Payload)> Arrived { get; } = [];

    public void Send(NodeAddress to, ReadOnlySpan<byte> datagram, Turn turn)
    {
        var isLarge = datagram.Length > Relayed.MaxBytes;
        var isBackground = IsBackground(datagram);
        var link = isBackground ? links.Find(to) : links.At(to);
        if (link is not null && !isBackground) NoteUse(link, isLarge, turn.Monotonic);
        if (link is null || !(link.Datagrams.IsDown || (isLarge && link.LargeDatagrams.IsDown))) turn.Send(to, datagram);
        else if (isLarge || (link.Relay == NodeId.None && !link.Streams.IsDown)) SendFrame(to, datagram, turn);
        else
        {
            if (link.Relay != NodeId.None) turn.Effects.Rerouted(to, datagram);
            SendSmall(link, datagram.ToArray(), turn);
        }
    }

    public void SendFrame(NodeAddress to, ReadOnlySpan<byte> frame, Turn turn)
    {
        var link = links.At(to);
        if (link is { Streams.IsDown: true })
        {
            if (!senders.TryGetValue(link.Node, out var tunnel))
                senders[link.Node] = tunnel = new TunnelSender(new TunnelId(outbox.Boot, turn.Monotonic));
            turn.Effects.Rerouted(to, frame);
            tunnel.Add(frame.ToArray());
            Pump(link, tunnel, turn);
            return;
        }
        turn.SendFrame(to, frame);
        if (link is null || FirstKind(frame) is MessageKind.Ping or MessageKind.Ack) return;

        // A stream that drops packets reports no error for minutes. A probe behind the frame shows whether it arrived.
        link.StreamBacklog += frame.Length;
        links.Check(link, LinkPaths.Streams);
    }

    /// <summary>Sends a probe by exactly the route that it tests.</summary>
    public void SendProbe(NodeId node, NodeAddress at, in LinkProbe probe, Turn turn)
    {
        var payload = outbox.Encode(probe);
        if (probe.Path == LinkPaths.Streams) turn.SendFrame(at, payload);
        else if (probe.Path == LinkPaths.Datagrams && probe.Relay != NodeId.None) SendThrough(probe.Relay, node, payload, turn);
        else turn.Send(at, payload);
    }

    /// <summary>False for a frame that was stuck in a stream while later ones came through the tunnel: frames keep their order.</summary>
    public bool AcceptFrame(NodeAddress from, ReadOnlySpan<byte> frame)
    {
        if (IsBackground(frame)) return true;
        links.Find(from)?.StreamBacklog += frame.Length;
        return !Envelope.TryReadHeader(frame, out var sender, out var boot)
            || receivers.GetValueOrDefault(sender) is not { IsClosed: false } tunnel || tunnel.Id.Boot != boot;
    }

    /// <summary>The peer was using its stream at that time of its own clock.</summary>
    public void OnStreamInUse(NodeId peer, Instant at)
    {
        if (receivers.TryGetValue(peer, out var tunnel) && at >= tunnel.Id.OpenedAt) tunnel.IsClosed = true;
    }

    public void OnMember(in MemberChange change, Turn turn)
    {
        if (change.After is null || (change.After.DownPaths & LinkPaths.Streams) == 0) senders.Remove(change.Node);
        if (change.After is null) receivers.Remove(change.Node);
    }

    public void OnMessage(in Message message, Turn turn)
    {
        if (message.Kind == MessageKind.Relayed) OnRelayed(Codec.Read<Relayed>(message.Body), message.Sender, turn);
        else if (links.To(members.Find(message.Sender)) is not { } link) return;
        else if (message.Kind == MessageKind.Fragment) OnFragment(Codec.Read<Fragment>(message.Body), link, turn);
        else if (senders.TryGetValue(link.Node, out var tunnel))
        {
            tunnel.OnAck(Codec.Read<FragmentAck>(message.Body));
            Pump(link, tunnel, turn);
        }
    }

    public void OnTimer(NodeTimer timer, Turn turn)
    {
        var peer = new NodeId(timer.Subject);
        if (!senders.TryGetValue(peer, out var tunnel) || (ulong)tunnel.Id.OpenedAt.Ticks != timer.Epoch) return;
        if (links.To(members.Find(peer)) is not { } link) return;
        foreach (var fragment in tunnel.OnTimeout()) SendSmall(link, outbox.Encode(fragment), turn);
        Pump(link, tunnel, turn);
    }

    /// <summary>In a large cluster, the failure detector comes to each peer too rarely to watch the links that features use.</summary>
    void NoteUse(PeerLink link, bool isLarge, Instant now)
    {
        if (++link.UnconfirmedDatagrams >= 3 && !(now - link.HeardAt < LinkMonitor.FreshFor)) links.Check(link, LinkPaths.Datagrams);
        if (!isLarge || now - largeCheckedAt < LargeCheckInterval || now - link.LargeDatagrams.PassedAt < 4 * LargeCheckInterval) return;
        largeCheckedAt = now;
        links.Check(link, LinkPaths.LargeDatagrams);
    }

    /// <summary>A relay forwards only what its sender wrote, and only directly, so nothing can loop.</summary>
    void OnRelayed(in Relayed relayed, NodeId sender, Turn turn)
    {
        if (!Envelope.TryReadHeader(relayed.Datagram.Span, out var origin, out _)) return;
        if (relayed.To == members.Self)
        {
            if (members.Find(origin) is { } peer) Arrived.Enqueue((peer.Address, relayed.Datagram));
        }
        else if (origin == sender && members.Find(relayed.To) is { } target) turn.Send(target.Address, outbox.Encode(relayed));
    }

    void OnFragment(in Fragment fragment, PeerLink link, Turn turn)
    {
        if (!receivers.TryGetValue(link.Node, out var tunnel) || fragment.Tunnel.IsAfter(tunnel.Id))
            receivers[link.Node] = tunnel = new TunnelReceiver(fragment.Tunnel);
        if (tunnel.IsClosed || tunnel.Id != fragment.Tunnel) return;
        SendSmall(link, outbox.Encode(tunnel.Add(fragment, frame => Arrived.Enqueue((link.Address, frame)))), turn);
    }

    void Pump(PeerLink link, TunnelSender tunnel, Turn turn)
    {
        while (tunnel.Next() is { } fragment) SendSmall(link, outbox.Encode(fragment), turn);
        if (!tunnel.TrySetTimer()) return;
        var timeout = members.Timeout(link.Node, MinResend) * Math.Clamp(tunnel.Timeouts, 1, 8);
        turn.Wake(new NodeTimer(NodeTimerKind.TunnelDue, link.Node.Value, (ulong)tunnel.Id.OpenedAt.Ticks), timeout);
    }

    void SendSmall(PeerLink link, byte[] datagram, Turn turn)
    {
        if (link.Datagrams.IsDown && link.Relay != NodeId.None) SendThrough(link.Relay, link.Node, datagram, turn);
        else turn.Send(link.Address, datagram);
    }

    void SendThrough(NodeId relay, NodeId to, byte[] datagram, Turn turn)
    {
        if (members.Find(relay) is { } third) turn.Send(third.Address, outbox.Encode(new Relayed(to, datagram)));
    }

    /// <summary>What idle nodes send to random peers. It needs no particular link, and no order.</summary>
    static bool IsBackground(ReadOnlySpan<byte> payload) =>
        FirstKind(payload) is < MessageKind.RowDelta or MessageKind.TableHash or MessageKind.LinkProbe;

    static MessageKind FirstKind(ReadOnlySpan<byte> payload) =>
        payload.Length > Limits.EnvelopeHeader ? (MessageKind)payload[Limits.EnvelopeHeader] : default;
}
