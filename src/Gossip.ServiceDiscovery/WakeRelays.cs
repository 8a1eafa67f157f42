using System.Net;
using System.Net.Sockets;
using Gossip.Node.Cluster;
using Gossip.Node.Traffic;

namespace Gossip.ServiceDiscovery;

/// <summary>
/// A port on loopback for each name that may sleep. The framework caches endpoints and does not report requests, so only a connection
/// through this process can wake the name and keep it awake. Thread-safe.
/// </summary>
sealed class WakeRelays(ClusterNames names) : IDisposable
{
    readonly Lock gate = new();
    readonly Dictionary<DnsEndPoint, TcpListener> listeners = [];
    readonly CancellationTokenSource stop = new();

    public EndPoint AddressOf(DnsEndPoint name)
    {
        lock (gate)
        {
            ObjectDisposedException.ThrowIf(stop.IsCancellationRequested, this);
            if (listeners.TryGetValue(name, out var known)) return known.LocalEndpoint;
            var listener = new TcpListener(IPAddress.Loopback, 0);
            listener.Start();
            listeners[name] = listener;
            _ = Pump.AcceptAsync(Dialer.WithKeepAlive(listener.Server).AcceptAsync, caller => RelayAsync(caller, name), Warn);
            return listener.LocalEndpoint;
        }
    }

    public void Dispose()
    {
        stop.Cancel();
        lock (gate)
            foreach (var listener in listeners.Values) listener.Dispose();
    }

    void Warn(string reason, string message) => names.Node.Current?.Traffic.Warn(reason, message);

    async Task RelayAsync(Socket caller, DnsEndPoint name)
    {
        using var call = await names.CallAsync(name.Host, name.Port, ServiceLoad.OneConnection, stop.Token, caller).ConfigureAwait(false)
            ?? throw new IOException($"{name.Host} was deleted");
        using var replica = await ClusterDialer.OpenAsync(call, stop.Token).ConfigureAwait(false);
        await Pump.JoinAsync(caller, replica, call, stop.Token, call.HostDied).ConfigureAwait(false);
    }
}
