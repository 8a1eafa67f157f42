using System.Buffers;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Gossip.Runtimes.Processes.Network;

/// <summary>A UDP host port. Each client gets a socket of its own towards the pod, by which responses find their way back.</summary>
sealed class UdpRelay(Socket listener, IPEndPoint pod, CancellationToken closed)
{
    const int MaxDatagram = 65_536;

    /// <summary>Datagrams of further clients are dropped until one has been idle.</summary>
    const int MaxClients = 1024;

    /// <summary>Like the kernel's for connections that it tracks.</summary>
    static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(30);

    sealed record Client(Socket Socket)
    {
        public long LastSent { get; set; }
    }

    readonly ConcurrentDictionary<EndPoint, Client> clients = new();

    public async Task RunAsync()
    {
        var buffer = new byte[MaxDatagram];
        while (!closed.IsCancellationRequested)
            try
            {
                var received = await listener.ReceiveFromAsync(buffer, listener.LocalEndPoint!, closed).ConfigureAwait(false);
                if (!clients.TryGetValue(received.RemoteEndPoint, out var client))
                {
                    if (clients.Count >= MaxClients) continue;
                    client = clients[received.RemoteEndPoint] = new(new Socket(pod.AddressFamily, SocketType.Dgram, ProtocolType.Udp));
                    _ = RespondAsync(received.RemoteEndPoint, client);
                }
                client.LastSent = Environment.TickCount64;
                await client.Socket.SendAsync(buffer.AsMemory(0, received.ReceivedBytes), closed).ConfigureAwait(false);
            }
            catch (Exception lost) when (lost is SocketException or OperationCanceledException or ObjectDisposedException)
            {
                // That datagram is lost; or the pod is gone, and the loop ends.
            }
    }

    async Task RespondAsync(EndPoint address, Client client)
    {
        try
        {
            client.Socket.Connect(pod);
            while (await WaitAsync(client).ConfigureAwait(false))
            {
                var buffer = ArrayPool<byte>.Shared.Rent(MaxDatagram); // only now, so that an idle client holds none
                var length = await client.Socket.ReceiveAsync(buffer, closed).ConfigureAwait(false);
                await listener.SendToAsync(buffer.AsMemory(0, length), address, closed).ConfigureAwait(false);
                ArrayPool<byte>.Shared.Return(buffer);
            }
        }
        catch (Exception gone) when (gone is SocketException or OperationCanceledException or ObjectDisposedException)
        {
            // The pod does not listen, or is gone.
        }
        clients.TryRemove(address, out _);
        client.Socket.Dispose();
    }

    /// <returns>True when a response has arrived, false when neither side has sent anything for a while.</returns>
    async Task<bool> WaitAsync(Client client)
    {
        do
        {
            using var idle = CancellationTokenSource.CreateLinkedTokenSource(closed);
            idle.CancelAfter(IdleTimeout);
            try
            {
                await client.Socket.ReceiveAsync(new byte[1], SocketFlags.Peek, idle.Token).ConfigureAwait(false);
                return true;
            }
            catch (OperationCanceledException) when (!closed.IsCancellationRequested)
            {
                // The client may still be sending.
            }
        }
        while (Environment.TickCount64 - client.LastSent < IdleTimeout.TotalMilliseconds);
        return false;
    }
}
