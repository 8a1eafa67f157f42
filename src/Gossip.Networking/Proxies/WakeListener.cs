using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Networking.Tracking;

namespace Gossip.Networking.Proxies;

/// <summary>
/// Takes the connections of Services that may sleep and have no endpoint. The kernel redirects them all to one port at the DNS server's
/// address, and tells where each was going.
/// </summary>
sealed class WakeListener(ConnectionForwarder forwarder) : IDisposable
{
    /// <summary>Unassigned, and reserved for root. It is fixed, because the rules outlive the node's process.</summary>
    public const ushort Port = 4;

    const int Backlog = 4096;

    Socket? listener;
    volatile Target? target;

    sealed record Target(ClusterRanges Ranges, Lazy<FrontendIndex> Frontends);

    /// <summary>Must be called before the plan's rules are written. It listens from the first Service that may sleep.</summary>
    /// <returns>Why it cannot listen; empty if it does, or need not.</returns>
    public string Use(NetworkPlan plan)
    {
        if (target?.Ranges != plan.Ranges)
        {
            listener?.Dispose();
            listener = null;
        }
        target = new Target(plan.Ranges, new(() => new FrontendIndex(plan)));
        if (listener is not null || !plan.Balancers.Any(balancer => balancer.MaySleep)) return "";
        try
        {
            var socket = listener = SharedSocket.Bind(EndPointOf(plan.Ranges.Resolver, Port), SocketType.Stream);
            socket.Listen(Backlog);
            _ = Task.Run(() => Pump.AcceptAsync(socket.AcceptAsync, ServeAsync, forwarder.Warn));
            return "";
        }
        catch (SocketException taken)
        {
            return $"cannot listen at {plan.Ranges.Resolver}:{Port}, so sleeping services do not wake from here: {taken.Message}";
        }
    }

    public void Dispose() => listener?.Dispose();

    async Task ServeAsync(Socket socket)
    {
        var (ranges, frontends) = target!;
        var (address, port) = OriginalDestinationOf(socket);
        var source = ((IPEndPoint)socket.RemoteEndPoint!).Address;
        var caller = IsOfThisMachine(source) ? null : Ipv4.TryParse(source.ToString());

        // Whoever calls this port directly has passed no Service's rules.
        var balancer = address == ranges.Resolver && port == Port ? null : frontends.Value.Find(PortProtocol.Tcp, address, port);
        if (balancer?.Service is null) throw new IOException("no Service was called");
        await forwarder.ForwardAsync(socket, balancer, port, caller, KeepSource).ConfigureAwait(false);

        // The pod, and the policies of its machine, must see the same caller as on the kernel's path.
        void KeepSource(Socket outgoing, Backend pod)
        {
            var seesCaller = (balancer.ShowsCaller || pod.SeesCaller) && ranges.Pods.Contains(pod.Address);
            if (!seesCaller || caller is not { } shown || shown == pod.Address) return;
            outgoing.Bind(EndPointOf(ranges.Resolver, 0));
            var flow = new Flow(ranges.Resolver, (ushort)((IPEndPoint)outgoing.LocalEndPoint!).Port, pod.Address, pod.Port);
            if (!Conntrack.TrySetSource(flow, shown)) throw new IOException("the kernel does not keep the caller's address");
        }
    }

    static (Ipv4 Address, ushort Port) OriginalDestinationOf(Socket socket)
    {
        const int IpLevel = 0, OriginalDestination = 80; // SOL_IP, SO_ORIGINAL_DST
        Span<byte> address = stackalloc byte[16]; // sockaddr_in
        socket.GetRawSocketOption(IpLevel, OriginalDestination, address);
        return (new Ipv4(BinaryPrimitives.ReadUInt32BigEndian(address[4..])), BinaryPrimitives.ReadUInt16BigEndian(address[2..]));
    }

    /// <summary>Connecting a UDP socket sends nothing. Unlike binding, it fails for a foreign source even with ip_nonlocal_bind.</summary>
    static bool IsOfThisMachine(IPAddress address)
    {
        using var probe = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        try
        {
            probe.Bind(new IPEndPoint(address, 0));
            probe.Connect(address, Port);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    static IPEndPoint EndPointOf(Ipv4 address, ushort port) => SharedSocket.PlaceOf(new Backend(address, port));
}
