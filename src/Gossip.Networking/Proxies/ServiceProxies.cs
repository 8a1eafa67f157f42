using System.Net;
using System.Net.Sockets;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Networking.Proxies;

/// <summary>The ports at which the node itself listens for Services. One owner calls it.</summary>
sealed class ServiceProxies(Action<NodeNote> note) : IDisposable
{
    readonly Dictionary<(PortProtocol Protocol, IPEndPoint At), IServiceProxy> proxies = [];
    HashSet<(PortProtocol, IPEndPoint)> failed = [];

    public int Count => proxies.Count;
    public ConnectionForwarder Forwarder { get; } = new();

    /// <summary>Services that may sleep, and whose own process has their port. Their connections pass no proxy.</summary>
    public HashSet<ObjectName> Bypassed { get; } = [];

    /// <summary>A port that another program had is not tried again, or that program would find it taken after a restart.</summary>
    public bool LeavesTakenPorts { get; init; }

    /// <summary>Listens at these places and no others. A port that another program has is reported once.</summary>
    public void Serve(IEnumerable<(Balancer Balancer, IPEndPoint At)> places)
    {
        var left = proxies.Keys.ToHashSet();
        var reported = failed;
        failed = [];
        Bypassed.Clear();
        foreach (var (balancer, at) in places.Where(place => place.Balancer.Protocol != PortProtocol.Sctp))
        {
            var key = (balancer.Protocol, at);
            // A loopback-only port often takes over from its own pod's host port.
            if (LeavesTakenPorts && !balancer.IsOnLoopbackOnly && reported.Contains(key)) failed.Add(key);
            // Where nobody listens, callers are refused.
            var holds = balancer.MaySleep && (at.Port != balancer.UntriedPort || proxies.ContainsKey(key));
            if (balancer.To.IsEmpty && !holds || failed.Contains(key)) continue;
            left.Remove(key);
            try
            {
                if (!proxies.TryGetValue(key, out var proxy)) proxies[key] = proxy = Open(balancer.Protocol, at);
                proxy.Use(balancer);
            }
            catch (SocketException taken)
            {
                var isBypassed = balancer.MaySleep && taken.SocketErrorCode == SocketError.AddressAlreadyInUse
                    && balancer.To.Any(pod => pod.Port == at.Port && IPAddress.IsLoopback(SharedSocket.PlaceOf(pod).Address));
                if (isBypassed) Bypassed.Add(balancer.Service!.Value);
                var remedy = isBypassed ? ". It cannot sleep: give the Service another port than the process, or listen on $POD_IP" : "";
                if (failed.Add(key) && !reported.Contains(key))
                    note(new NodeNote(NoteLevel.Warning, "ServiceNotOpened", balancer.Name, $"{at}: {taken.Message}{remedy}"));
            }
        }
        foreach (var gone in left)
            if (proxies.Remove(gone, out var proxy)) proxy.Dispose();
    }

    IServiceProxy Open(PortProtocol protocol, IPEndPoint at) =>
        protocol == PortProtocol.Udp ? new DatagramProxy(at) : new ConnectionProxy(at, Forwarder);

    /// <summary>Also ends the open connections.</summary>
    public void Dispose()
    {
        Forwarder.Dispose();
        Serve([]);
    }
}
