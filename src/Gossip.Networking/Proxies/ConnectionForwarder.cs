using System.Buffers;
using System.Net;
using System.Net.Sockets;
using Gossip.Core.Ports;

namespace Gossip.Networking.Proxies;

/// <summary>
/// Joins accepted connections to pods. If a pod of this machine refuses one, the next is tried. If the Service may sleep, the connection
/// is held until a pod accepts it.
/// </summary>
/// <param name="cut">Ends the open connections.</param>
sealed class ConnectionForwarder(Relay? relay, CancellationToken cut)
{
    const int BufferSize = 32 * 1024;
    static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(3);

    /// <summary>As long as the kernel tracks such a connection.</summary>
    static readonly TimeSpan HalfClosedTimeout = TimeSpan.FromMinutes(1);

    readonly BackendPicker picker = new();

    /// <summary>Calls back for each connection until the listener is closed, and closes the connection afterwards.</summary>
    public static async Task AcceptAsync(Socket listener, Func<Socket, Task> serve)
    {
        while (true)
            try
            {
                _ = ServeAsync(await listener.AcceptAsync().ConfigureAwait(false), serve);
            }
            catch (ObjectDisposedException)
            {
                return;
            }
            catch (SocketException)
            {
                // A caller that left before it was accepted.
            }
    }

    /// <summary>A caller could take an orderly close for an empty response.</summary>
    public static void Reset(Socket socket) => socket.Close(timeout: 0);

    /// <param name="counted">Null if the balancer is not a Service's.</param>
    /// <param name="prepare">Called before a socket connects to a backend. If it returns false, that attempt has failed.</param>
    public async Task ForwardAsync(
        Socket caller, Balancer balancer, IServiceConnection? counted, Func<Socket, Backend, bool>? prepare = null)
    {
        caller.NoDelay = true;
        var address = ((IPEndPoint)caller.RemoteEndPoint!).Address;
        do
        {
            balancer = counted?.Route() ?? balancer;
            foreach (var backend in picker.For(balancer, address))
                if (await TryJoinAsync(caller, backend, counted, prepare).ConfigureAwait(false)) return;
        }
        while (counted is not null && await counted.WaitAsync(wasRefused: !balancer.To.IsEmpty, cut).ConfigureAwait(false));
        if (balancer.MaySleep) Reset(caller);
    }

    static async Task ServeAsync(Socket caller, Func<Socket, Task> serve)
    {
        using var _ = caller;
        try
        {
            await serve(caller).ConfigureAwait(false);
        }
        catch (Exception gone)
            when (gone is SocketException or IOException or PodAccessException or OperationCanceledException or ObjectDisposedException)
        {
            // Either end has left; both connections are closed.
        }
    }

    /// <returns>False when the pod refused, and nothing of the caller's has been read.</returns>
    async Task<bool> TryJoinAsync(Socket caller, Backend backend, IServiceConnection? counted, Func<Socket, Backend, bool>? prepare)
    {
        if (backend.Far is { } far && relay is not null)
        {
            using var stream = new NetworkStream(caller);
            await relay(far, backend.Port, stream, cut).ConfigureAwait(false);

            // Without this, closing a socket that is still being read resets it, and the response may be lost.
            caller.Shutdown(SocketShutdown.Send);
            return true;
        }
        using var pod = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            if (prepare?.Invoke(pod, backend) == false) return false;
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cut);
            timeout.CancelAfter(ConnectTimeout);
            await pod.ConnectAsync(SharedSocket.PlaceOf(backend), timeout.Token).ConfigureAwait(false);
        }
        catch (Exception refused) when (refused is SocketException or OperationCanceledException)
        {
            return false;
        }
        var sending = PumpAsync(caller, pod);
        await PumpAsync(pod, caller).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // A client's pool may never notice that the pod has closed its side.
        await sending.WaitAsync(HalfClosedTimeout, cut).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        counted?.Dispose();
        await sending.ConfigureAwait(false);
        return true;
    }

    async Task PumpAsync(Socket from, Socket to)
    {
        // A peer that has vanished must not keep its Service awake.
        from.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        from.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 60);
        var buffer = ArrayPool<byte>.Shared.Rent(BufferSize); // most connections are short
        try
        {
            while (await ReceiveAsync(from, to, buffer).ConfigureAwait(false) is > 0 and var read)
                for (var sent = 0; sent < read;)
                    sent += await to.SendAsync(buffer.AsMemory(sent, read - sent), cut).ConfigureAwait(false);
            to.Shutdown(SocketShutdown.Send); // the other way may go on
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>Passes a reset on, or the other side would wait for ever.</summary>
    async ValueTask<int> ReceiveAsync(Socket from, Socket to, byte[] buffer)
    {
        try
        {
            return await from.ReceiveAsync(buffer, cut).ConfigureAwait(false);
        }
        catch (SocketException)
        {
            Reset(to);
            throw;
        }
    }
}
