using System.Net;
using System.Net.Sockets;
using Gossip.Node.Cluster;

namespace Gossip.ServiceDiscovery;

/// <summary>
/// A port on loopback for each name that may sleep. The framework caches endpoints and does not report requests, so only a connection
/// through this process can wake the name and keep it awake. Thread-safe.
/// </summary>
sealed class WakeRelays(ReplicaPicker picker) : IDisposable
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
            _ = AcceptAsync(listener, name);
            return listener.LocalEndpoint;
        }
    }

    public void Dispose()
    {
        stop.Cancel();
        lock (gate)
            foreach (var listener in listeners.Values) listener.Dispose();
    }

    async Task AcceptAsync(TcpListener listener, DnsEndPoint name)
    {
        while (!stop.IsCancellationRequested)
            try
            {
                _ = RelayAsync(await listener.AcceptSocketAsync(stop.Token).ConfigureAwait(false), name);
            }
            catch (Exception error) when (error is SocketException || stop.IsCancellationRequested)
            {
                // The caller left before it was accepted, or the app is stopping.
            }
    }

    async Task RelayAsync(Socket socket, DnsEndPoint name)
    {
        using var caller = new NetworkStream(socket, ownsSocket: true);
        try
        {
            socket.NoDelay = true;
            using var replica = await new ClusterDialer(picker).ConnectAsync(name, stop.Token).ConfigureAwait(false);
            await Task.WhenAll(CopyAsync(caller, (NetworkStream)replica), CopyAsync((NetworkStream)replica, caller)).ConfigureAwait(false);
        }
        catch (Exception error) when (error is HttpRequestException or SocketException or OperationCanceledException)
        {
            socket.Close(timeout: 0); // The node logs why it did not wake.
        }
    }

    async Task CopyAsync(NetworkStream from, NetworkStream to)
    {
        try
        {
            await from.CopyToAsync(to, stop.Token).ConfigureAwait(false);
            to.Socket.Shutdown(SocketShutdown.Send);
        }
        catch (Exception error) when (error is IOException or SocketException or ObjectDisposedException)
        {
            to.Socket.Close(timeout: 0); // passes the reset on, and ends the other direction
        }
    }
}
