using System.Net.Sockets;
using Gossip.Core.Primitives;

namespace Gossip.Node.Transport.Nat;

/// <summary>The open connections by the peer at their other end, so that they can be ended when a NAT forgets them. Thread-safe.</summary>
sealed class OpenConnections
{
    readonly Dictionary<TcpConnection, NodeAddress> peers = [];

    public TcpConnection Add(NodeAddress peer, TcpConnection connection)
    {
        lock (peers) peers[connection] = peer;
        _ = RemoveWhenDisposedAsync(connection);
        return connection;
    }

    public void End(NodeAddress peer)
    {
        lock (peers)
            foreach (var (connection, other) in peers)
                if (other == peer) connection.Shutdown(SocketShutdown.Both);
    }

    async Task RemoveWhenDisposedAsync(TcpConnection connection)
    {
        await connection.Disposed.ConfigureAwait(false);
        lock (peers) peers.Remove(connection);
    }
}
