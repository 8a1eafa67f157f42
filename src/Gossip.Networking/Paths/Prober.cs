using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Networking.Machine;

namespace Gossip.Networking.Paths;

/// <summary>Sends this machine's probes, each by the kind of path that it tests, and responds to those of its peers. Thread-safe.</summary>
sealed class Prober : IDisposable
{
    readonly Lock gate = new();
    readonly long secret = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(8));
    readonly NodeId self;
    readonly Action<string, PathKind> onRequest;
    readonly Action<PathProbe> onResponse;
    readonly ProbeSocket pods;
    readonly ProbeSocket? tunnel, machine;
    Dictionary<Ipv4, PeerRoute> byAddress = [];
    Dictionary<string, PeerRoute> byName = [];
    Underlay? underlay;

    /// <param name="onRequest">Gets the peer's name. Like <paramref name="onResponse"/>, it is called from another thread.</param>
    /// <exception cref="SocketException">The port is taken.</exception>
    public Prober(NodeId self, Ipv4 home, Action<string, PathKind> onRequest, Action<PathProbe> onResponse)
    {
        this.self = self;
        this.onRequest = onRequest;
        this.onResponse = onResponse;
        Home = home;
        pods = new ProbeSocket(home, OnPacket);
        try
        {
            tunnel = new ProbeSocket(WireGuard.ProbeAddress(home), OnPacket);
            machine = new ProbeSocket(null, OnPacket);
        }
        catch (SocketException)
        {
            Dispose();
            throw;
        }
    }

    public Ipv4 Home { get; }

    /// <summary>The kernel has these routes and devices now.</summary>
    public void Use(RouteLayout layout, Underlay devices)
    {
        lock (gate)
        {
            byAddress = layout.Peers.ToDictionary(peer => peer.Ranges[0].First);
            byName = layout.Peers.ToDictionary(peer => peer.Name, StringComparer.Ordinal);
            underlay = devices;
        }
    }

    public void Send(PathProbe probe)
    {
        var packet = new ProbePacket(
            IsResponse: false, probe.Kind, probe.IsFromMachine, (ushort)probe.Size, NodeId.Of(probe.Peer), probe.SentAt ^ secret);
        lock (gate)
        {
            if (!byName.TryGetValue(probe.Peer, out var peer)) return;
            var address = peer.Ranges[0].First;
            if (probe.Kind == peer.Kind) (probe.IsFromMachine ? machine! : pods).Send(packet, ProbeSocket.At(address));
            else if (probe.Kind == PathKind.WireGuard) SendDirectly(packet, peer);
            else if (DeviceOf(peer, probe.Kind) is > 0 and var device) pods.Send(packet, ProbeSocket.At(address), device);
        }
    }

    public void Dispose()
    {
        pods.Dispose();
        tunnel?.Dispose();
        machine?.Dispose();
    }

    void SendDirectly(ProbePacket packet, PeerRoute peer)
    {
        if (DeviceOf(peer, PathKind.WireGuard) is > 0 and var device)
            tunnel!.Send(packet, ProbeSocket.At(WireGuard.ProbeAddress(peer.Ranges[0].First)), device);
    }

    /// <summary>0 if the kernel is not ready for that kind.</summary>
    int DeviceOf(PeerRoute peer, PathKind kind) => kind switch
    {
        PathKind.Route when peer.TestsRoute => underlay!.LinkTo(peer.Address)?.Index ?? 0,
        PathKind.Vxlan when peer.NeedsVxlan => underlay!.Find(VxlanTunnel.Device)?.Index ?? 0,
        PathKind.WireGuard when peer.Key.Length > 0 => underlay!.Find(WireGuard.Device)?.Index ?? 0,
        _ => 0,
    };

    void OnPacket(ProbeSocket socket, ProbePacket packet, IPEndPoint from)
    {
        if (Ipv4.TryParse(from.Address.ToString()) is not { } source) return;
        PeerRoute? peer;
        lock (gate)
        {
            peer = byAddress.GetValueOrDefault(socket == tunnel ? WireGuard.PodAddress(source) : source);
            var isForThisNode = !packet.IsResponse && packet.Target == self && socket != machine;
            if (isForThisNode && (peer is not null || packet.IsFromMachine))
            {
                var takesPodsRoute = peer is null || (peer.Kind == packet.Kind && socket != tunnel);
                socket.Send(packet with { IsResponse = true }, from, takesPodsRoute ? 0 : DeviceOf(peer!, packet.Kind));
            }
        }
        if (peer is null) return;
        if (!packet.IsResponse) onRequest(peer.Name, packet.Kind);
        else if (packet.Target == NodeId.Of(peer.Name))
            onResponse(new PathProbe(peer.Name, packet.Kind, packet.Size, packet.Stamp ^ secret, packet.IsFromMachine));
    }
}
