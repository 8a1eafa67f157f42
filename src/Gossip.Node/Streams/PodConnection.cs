using System.Net.Sockets;
using Gossip.Core.Ports;

namespace Gossip.Node.Streams;

/// <summary>A TCP connection to a pod, joined to somebody's two streams.</summary>
static class PodConnection
{
    public const string CannotConnect = "cannot connect to the pod";

    /// <summary>Until the pod has said everything: who asks may have ended long before.</summary>
    /// <exception cref="PodAccessException">Nobody listens there, or the connection broke.</exception>
    public static async Task JoinAsync(string ip, int port, PodConsole console, CancellationToken cancel)
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(ip, port, cancel).ConfigureAwait(false);
        }
        catch (SocketException refused)
        {
            throw new PodAccessException($"{CannotConnect} at {ip}:{port}: {refused.Message}");
        }
        using var over = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var sending = SendAsync(console.Input!, socket, over.Token);
        try
        {
            await ReceiveAsync(socket, console.Output, cancel).ConfigureAwait(false);
        }
        catch (SocketException broken)
        {
            throw new PodAccessException($"the connection to the pod at {ip}:{port} broke: {broken.Message}");
        }
        finally
        {
            await over.CancelAsync().ConfigureAwait(false);
            await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // who types may be gone, too
        }
    }

    static async Task SendAsync(Stream from, Socket socket, CancellationToken cancel)
    {
        var buffer = new byte[SealedConnection.Data];
        while (await from.ReadAsync(buffer, cancel).ConfigureAwait(false) is > 0 and var read)
            for (var sent = 0; sent < read;)
                sent += await socket.SendAsync(buffer.AsMemory(sent, read - sent), cancel).ConfigureAwait(false);
        socket.Shutdown(SocketShutdown.Send);
    }

    static async Task ReceiveAsync(Socket socket, Stream to, CancellationToken cancel)
    {
        var buffer = new byte[SealedConnection.Data];
        while (await socket.ReceiveAsync(buffer, cancel).ConfigureAwait(false) is > 0 and var read)
            await to.WriteAsync(buffer.AsMemory(0, read), cancel).ConfigureAwait(false);
    }
}
