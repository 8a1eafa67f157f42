using System.Buffers;
using System.Net.Sockets;

namespace Gossip.Node.Transport.Nat;

/// <summary>Copies bytes both ways between two connections of a relay. It opens none of them.</summary>
sealed class Splice(TcpConnection caller, TcpConnection target)
{
    const int BufferBytes = 64 * 1024;

    long activeAt = Environment.TickCount64;

    /// <summary>Ends when both sides have closed, or when one has and the other does not follow, or when both are silent.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var forth = CopyAsync(caller, target, ended.Token);
        var back = CopyAsync(target, caller, ended.Token);
        var both = Task.WhenAll(forth, back);
        while (!both.IsCompleted)
        {
            await both.WaitAsync(FrameWire.WholeFrame, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var limit = forth.IsCompleted || back.IsCompleted ? FrameWire.WholeFrame : FrameWire.ReceiverIdle;
            if (Environment.TickCount64 - Volatile.Read(ref activeAt) > limit.TotalMilliseconds)
                await ended.CancelAsync().ConfigureAwait(false);
        }
    }

    async Task CopyAsync(TcpConnection from, TcpConnection to, CancellationToken cancel)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
        try
        {
            while (await from.ReceiveAsync(buffer, cancel).ConfigureAwait(false) is > 0 and var length)
            {
                Volatile.Write(ref activeAt, Environment.TickCount64);
                await to.SendAsync(buffer.AsMemory(0, length), cancel).ConfigureAwait(false);
            }
        }
        catch (Exception ended) when (ended is SocketException or ObjectDisposedException or OperationCanceledException)
        {
            // The other side learns of it by the end of its stream.
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
            // Not a close: with unread bytes that is a reset, which would discard what is still on its way.
            to.Shutdown(SocketShutdown.Send);
        }
    }
}
