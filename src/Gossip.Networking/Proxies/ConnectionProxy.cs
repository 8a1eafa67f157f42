using System.Buffers;
using System.Net;
using System.Net.Sockets;
using Gossip.Core.Ports;

namespace Gossip.Networking.Proxies;

/// <summary>TCP. A pod of this machine that refuses a connection costs the caller nothing: the next one is asked.</summary>
sealed class ConnectionProxy : IServiceProxy
{
    const int Backlog = 512;
    const int BufferSize = 32 * 1024;

    /// <summary>Pods of this machine answer or refuse at once.</summary>
    static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    readonly Socket listener;
    readonly Relay? relay;
    readonly CancellationTokenSource closed = new();
    readonly CancellationToken cut;
    readonly BackendPicker picker = new();
    volatile Balancer? balancer;

    /// <param name="cut">Ends the open connections. They outlast the proxy, which closes when its last pod starts to terminate.</param>
    /// <exception cref="SocketException">Somebody else has the port.</exception>
    public ConnectionProxy(IPEndPoint at, Relay? relay = null, CancellationToken cut = default)
    {
        (this.relay, this.cut) = (relay, cut);
        listener = SharedSocket.Bind(at, SocketType.Stream);
        listener.Listen(Backlog);
        _ = AcceptAsync();
    }

    public void Use(Balancer balancer) => this.balancer = balancer;

    async Task AcceptAsync()
    {
        while (!closed.IsCancellationRequested)
            try
            {
                _ = PassOnAsync(await listener.AcceptAsync(closed.Token).ConfigureAwait(false));
            }
            catch (Exception end) when (end is OperationCanceledException or ObjectDisposedException)
            {
                return;
            }
            catch (SocketException)
            {
                // A caller that left before it was accepted.
            }
    }

    async Task PassOnAsync(Socket caller)
    {
        using var _ = caller;
        try
        {
            if (balancer is not { } now) return;
            caller.NoDelay = true;
            foreach (var backend in picker.For(now, ((IPEndPoint)caller.RemoteEndPoint!).Address))
                if (await TryJoinAsync(caller, backend).ConfigureAwait(false)) return;
        }
        catch (Exception gone)
            when (gone is SocketException or IOException or PodAccessException or OperationCanceledException or ObjectDisposedException)
        {
            // Either end has left; both connections are closed.
        }
    }

    /// <returns>False when the pod refused, and nothing of the caller's has been read.</returns>
    async Task<bool> TryJoinAsync(Socket caller, Backend backend)
    {
        if (backend.Far is { } far && relay is not null)
        {
            using var stream = new NetworkStream(caller);
            await relay(far, backend.Port, stream, cut).ConfigureAwait(false);
            return true;
        }
        using var pod = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            using var patience = CancellationTokenSource.CreateLinkedTokenSource(cut);
            patience.CancelAfter(Patience);
            await pod.ConnectAsync(SharedSocket.PlaceOf(backend), patience.Token).ConfigureAwait(false);
        }
        catch (Exception refused) when (refused is SocketException or OperationCanceledException)
        {
            return false;
        }
        await Task.WhenAll(PumpAsync(caller, pod), PumpAsync(pod, caller)).ConfigureAwait(false);
        return true;
    }

    async Task PumpAsync(Socket from, Socket to)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(BufferSize); // most connections are short
        try
        {
            while (await from.ReceiveAsync(buffer, cut).ConfigureAwait(false) is > 0 and var read)
                for (var sent = 0; sent < read;)
                    sent += await to.SendAsync(buffer.AsMemory(sent, read - sent), cut).ConfigureAwait(false);
            to.Shutdown(SocketShutdown.Send); // the other way may go on
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    public void Dispose()
    {
        closed.Cancel();
        listener.Dispose();
    }
}
