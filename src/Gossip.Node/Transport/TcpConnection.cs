using System.Net;
using System.Net.Sockets;
using Gossip.Core.Primitives;

namespace Gossip.Node.Transport;

sealed class TcpConnection(Socket socket) : IConnection
{
    readonly TaskCompletionSource disposed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task Disposed => disposed.Task;

    public bool CrossesNat { get; set; }

    /// <summary>Read at once, because the system no longer tells it after a reset.</summary>
    public IPEndPoint Remote { get; } = (IPEndPoint)socket.RemoteEndPoint!;

    public IPEndPoint Local => (IPEndPoint)socket.LocalEndPoint!;

    public bool IsReadable => socket.Poll(0, SelectMode.SelectRead);

    public static ValueTask<IConnection> OpenAsync(NodeAddress to, CancellationToken cancel)
    {
        var point = to.ToEndPoint();
        return PrepareAsync(new Socket(point.AddressFamily, SocketType.Stream, ProtocolType.Tcp), point, cancel);
    }

    /// <summary>Connects from a socket that is bound already, and owns it.</summary>
    public static ValueTask<IConnection> OpenAsync(Socket bound, NodeAddress to, CancellationToken cancel) =>
        PrepareAsync(bound, to.ToEndPoint(), cancel);

    public static async ValueTask<IConnection> AcceptAsync(Socket listener, CancellationToken cancel) =>
        await PrepareAsync(await listener.AcceptAsync(cancel).ConfigureAwait(false), null, cancel).ConfigureAwait(false);

    public ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancel) =>
        socket.ReceiveAsync(buffer, SocketFlags.None, cancel);

    public async ValueTask SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancel)
    {
        while (!bytes.IsEmpty) bytes = bytes[await socket.SendAsync(bytes, SocketFlags.None, cancel).ConfigureAwait(false)..];
    }

    /// <summary>Linux retries for 15 minutes, at last two minutes apart, so a stream would stay stuck long after a repair.</summary>
    public void LimitRetransmission(TimeSpan timeout)
    {
        const int TcpUserTimeout = 18;
        if (!OperatingSystem.IsLinux()) return;
        try
        {
            socket.SetRawSocketOption((int)SocketOptionLevel.Tcp, TcpUserTimeout, BitConverter.GetBytes((int)timeout.TotalMilliseconds));
        }
        catch (SocketException)
        {
            // Some sandboxes lack the option.
        }
    }

    /// <summary>The peer then gets a reset instead of an orderly close, also when this process is killed.</summary>
    public void ResetOnClose() => socket.LingerState = new LingerOption(enable: true, seconds: 0);

    /// <summary>Ends one direction or both. Unlike a disposal, it looks to the connection's user like the peer's doing.</summary>
    public void Shutdown(SocketShutdown directions)
    {
        try
        {
            socket.Shutdown(directions);
        }
        catch (Exception ended) when (ended is SocketException or ObjectDisposedException)
        {
            // It has ended already.
        }
    }

    public void Dispose()
    {
        socket.Dispose();
        disposed.TrySetResult();
    }

    static async ValueTask<IConnection> PrepareAsync(Socket socket, IPEndPoint? connectTo, CancellationToken cancel)
    {
        try
        {
            socket.NoDelay = true;
            if (connectTo is not null) await socket.ConnectAsync(connectTo, cancel).ConfigureAwait(false);
            return new TcpConnection(socket);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
