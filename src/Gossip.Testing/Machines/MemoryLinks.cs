using System.Collections.Concurrent;
using Gossip.Core.Primitives;
using Gossip.Node.Links;
using Gossip.Node.Streams;

namespace Gossip.Testing.Machines;

/// <summary>The links of one process. As with TCP, frames wait out a partition or a pause, and its end closes them.</summary>
sealed class MemoryLinks(MemoryNetwork network, NodeAddress address, TimeProvider time, Func<bool> isFrozen) : ILinkTransport
{
    static readonly TimeSpan ResendInterval = TimeSpan.FromMilliseconds(200);

    readonly ConcurrentDictionary<Connection, bool> connections = [];

    public Func<ILinkConnection, Task>? LinkHandler { private get; set; }

    public async Task<ILinkConnection> OpenLinkAsync(NodeAddress to)
    {
        var peer = network.LinksAt(to);
        if (!Connects(to) || peer?.Connects(address) == false)
        {
            await Task.Delay(MemoryNetwork.ConnectTimeout, time);
            throw new ConnectionLost("timed out");
        }
        if (peer?.LinkHandler is not { } serve) throw new ConnectionLost("connection refused");
        var (client, server) = MemoryLinkConnection.CreatePair();
        _ = serve(peer.Add(server, address));
        return Add(client, to);
    }

    public void Close()
    {
        foreach (var connection in connections.Keys) connection.Dispose();
    }

    bool Connects(NodeAddress to) => !isFrozen() && network.Connects(address, to);

    Connection Add(MemoryLinkConnection inner, NodeAddress peer)
    {
        var connection = new Connection(this, inner, peer);
        connections[connection] = true;
        return connection;
    }

    /// <summary>The timers of a killed process never fire, so it does not even see its connections end.</summary>
    async Task WaitForDeliveryAsync(Connection connection, NodeAddress from)
    {
        while (connections.ContainsKey(connection) ? !Connects(from) : isFrozen()) await Task.Delay(ResendInterval, time);
    }

    sealed class Connection(MemoryLinks owner, MemoryLinkConnection inner, NodeAddress peer) : ILinkConnection
    {
        public ValueTask SendAsync(ReadOnlyMemory<byte> frame) => inner.SendAsync(frame);

        public async ValueTask<ReadOnlyMemory<byte>> ReceiveAsync()
        {
            try
            {
                return await inner.ReceiveAsync();
            }
            finally
            {
                await owner.WaitForDeliveryAsync(this, peer);
            }
        }

        public void Dispose()
        {
            owner.connections.TryRemove(this, out _);
            inner.Dispose();
        }
    }
}
