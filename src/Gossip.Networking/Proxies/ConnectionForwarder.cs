using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Node;
using Gossip.Node.Calls;
using Gossip.Node.Streams;
using Gossip.Node.Traffic;

namespace Gossip.Networking.Proxies;

/// <summary>Turns the connections that a network accepts for its balancers into calls. Thread-safe.</summary>
sealed class ConnectionForwarder : IDisposable
{
    static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(3), LastRelayTimeout = TimeSpan.FromSeconds(30);

    readonly DestinationPickers pickers = new();
    readonly CancellationTokenSource end = new();

    /// <summary>At a wake all held connections come at once, and each relayed one costs the pod's node a handshake.</summary>
    readonly SemaphoreSlim handshakes = new(24);

    /// <summary>A silent node must not hold up the connections to others.</summary>
    static readonly TimeSpan MaxTurn = TimeSpan.FromSeconds(1);

    ServiceTraffic? traffic;
    PodAccess? pods;

    /// <inheritdoc cref="IProxyingNetwork.Attach"/>
    public void Attach(ServiceTraffic traffic, PodAccess pods)
    {
        this.traffic = traffic;
        this.pods = pods;
    }

    public void Warn(string reason, string message) => traffic?.Warn(reason, message);

    public static bool IsAllowed(Balancer balancer, IPAddress caller) => balancer.Sources is not { } ranges
        || Ipv4.TryParse(caller.ToString()) is { } address && ranges.Any(range => range.Contains(address));

    public static Affinity AffinityOf(Balancer balancer, IPAddress caller) =>
        balancer.KeepsClients ? new Affinity(caller, TimeSpan.FromSeconds(balancer.AffinitySeconds)) : default;

    /// <param name="port">The port that was called.</param>
    /// <param name="source">Null if no NetworkPolicy applies to the caller.</param>
    /// <param name="prepare">Called before a socket connects to a backend. With it, no connection is relayed.</param>
    /// <exception cref="IOException">The call has failed, or is forbidden.</exception>
    public async Task ForwardAsync(
        Socket caller, Balancer balancer, ushort port, Ipv4? source = null, Action<Socket, Backend>? prepare = null)
    {
        var address = ((IPEndPoint)caller.RemoteEndPoint!).Address;
        if (!IsAllowed(balancer, address)) return;
        if (balancer.MaySleep && source is not null && traffic?.Routes.Callers?.MayWake(balancer, source.Value, port) == false)
            throw new IOException("a NetworkPolicy forbids the call");

        var backends = balancer.To;
        var target = traffic is null || balancer.Service is not { } service
            ? new CallTarget(ToDestinations(backends, routes: null))
            : new ServiceTarget(traffic, service, ServiceLoad.OneConnection, Find, address)
            {
                MaySleep = balancer.MaySleep,
                Caller = caller,
                Port = balancer.KeepsPort ? port : balancer.ServicePort,
            };
        using var call = new ServiceCall(target, pickers.Of(balancer.Name), traffic, AffinityOf(balancer, address));
        using var server = await call.ConnectAsync(OpenAsync, end.Token).ConfigureAwait(false);
        await Pump.JoinAsync(caller, server, call, end.Token, call.HostDied).ConfigureAwait(false);

        ImmutableArray<Destination>? Find(ServiceRoutes routes)
        {
            if (routes.Find(balancer.Name) is not { } current || current.TargetsOf(port) is not [_, ..] all) return [];
            backends = all.RemoveAll(backend => source is { } pod && routes.Callers?.MayCall(current, pod, backend) == false);
            return backends.IsEmpty || !IsAllowed(current, address) ? null : ToDestinations(backends, routes);
        }

        Task<Stream> OpenAsync(Destination pod) => pod.Pod is not null && pods is not null && prepare is null
            ? RelayAsync(pod, call.HasAlternative ? ConnectTimeout : LastRelayTimeout, takesTurns: balancer.MaySleep)
            : Dialer.OpenAsync(pod.At, ConnectTimeout, end.Token, socket => prepare?.Invoke(socket, BackendOf(pod)));

        Backend BackendOf(Destination pod) => backends.First(backend => SharedSocket.PlaceOf(backend).Equals(pod.At));
    }

    public static ImmutableArray<Destination> ToDestinations(ImmutableArray<Backend> backends, ServiceRoutes? routes) =>
        [.. backends.Select(one =>
            new Destination(SharedSocket.PlaceOf(one), routes?.NodeAt(one.Address)) { Pod = one.Far, OutlivesNode = true })];

    /// <summary>Ends the open connections.</summary>
    public void Dispose() => end.Cancel();

    async Task<Stream> RelayAsync(Destination pod, TimeSpan timeout, bool takesTurns)
    {
        var port = ((IPEndPoint)pod.At).Port;
        if (takesTurns) await handshakes.WaitAsync(end.Token).ConfigureAwait(false);
        var opening = Dialer.WithinAsync(
            timeout, limit => PodPortStream.OpenAsync(pods!, pod.Pod!, port, isCounted: true, limit), end.Token);
        await ((Task)opening).WaitAsync(MaxTurn).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (takesTurns) handshakes.Release();
        return await opening.ConfigureAwait(false);
    }
}
