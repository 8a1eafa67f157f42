using System.Net;
using System.Net.Sockets;

namespace Gossip.Node.Transport;

/// <summary>
/// A reliable, ordered byte stream to another node. It fails like a socket: with <see cref="SocketException"/>, or with
/// <see cref="ObjectDisposedException"/> after it was disposed. What was sent before the disposal is still delivered.
/// </summary>
interface IConnection : IDisposable
{
    IPEndPoint Remote { get; }

    /// <summary>Whether a receive would complete at once, because the peer has sent something or has closed.</summary>
    bool IsReadable { get; }

    /// <returns>The number of bytes, or 0 at the end of the stream.</returns>
    ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancel);

    /// <summary>Sends all of the bytes. Waits while the peer does not read.</summary>
    ValueTask SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancel);
}

/// <exception cref="SocketException">The connection was refused, or the address is unreachable.</exception>
delegate ValueTask<IConnection> Connect(Core.Primitives.NodeAddress to, CancellationToken cancel);
