using System.Net;
using System.Net.Sockets;

namespace Gossip;

/// <summary>Opens the connections of calls.</summary>
static class Dialer
{
    /// <summary>On a request whose URL has been set to a destination's address.</summary>
    public static readonly HttpRequestOptionsKey<TimeSpan> ConnectTimeout = new("Gossip.ConnectTimeout");

    /// <param name="prepare">Called before the socket connects.</param>
    /// <exception cref="SocketException">Also after the timeout.</exception>
    public static async Task<Stream> OpenAsync(EndPoint at, TimeSpan timeout, CancellationToken cancel, Action<Socket>? prepare = null)
    {
        var socket = at is IPEndPoint { Address.IsIPv4MappedToIPv6: false }
            ? new Socket(at.AddressFamily, SocketType.Stream, ProtocolType.Tcp)
            : new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.NoDelay = true;
            prepare?.Invoke(socket);
            return await WithinAsync(timeout, async limit =>
            {
                await socket.ConnectAsync(at, limit).ConfigureAwait(false);
                return new NetworkStream(WithKeepAlive(socket), ownsSocket: true);
            }, cancel).ConfigureAwait(false);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <exception cref="SocketException">After the timeout.</exception>
    public static async Task<Stream> WithinAsync(TimeSpan timeout, Func<CancellationToken, Task<Stream>> open, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(timeout);
        try
        {
            return await open(limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw new SocketException((int)SocketError.TimedOut);
        }
    }

    /// <summary>Whether a machine is there. A refusal counts, since a server that shuts down still finishes its requests.</summary>
    public static async Task<bool> RespondsAsync(EndPoint at, TimeSpan timeout)
    {
        try
        {
            using var connection = await OpenAsync(at, timeout, CancellationToken.None).ConfigureAwait(false);
            return true;
        }
        catch (SocketException error)
        {
            return error.SocketErrorCode == SocketError.ConnectionRefused;
        }
    }

    /// <summary>Has the kernel notice within 90 s that a silent peer is gone. A listener passes this on to its connections.</summary>
    public static Socket WithKeepAlive(Socket socket)
    {
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 30);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 6);
        // Windows sends ten probes, and its older versions cannot change that.
        if (!OperatingSystem.IsWindows()) socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, 10);
        return socket;
    }
}
