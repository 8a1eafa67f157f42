using System.Buffers;
using System.Net.Sockets;

namespace Gossip;

/// <summary>A connection that is no socket.</summary>
interface IHalfClosable
{
    /// <summary>The peer reads the end, and can still respond.</summary>
    void EndOutput();
}

/// <summary>Accepts callers, and copies bytes between a caller and a server.</summary>
static class Pump
{
    const int BufferSize = 32 * 1024;
    static readonly TimeSpan AcceptRetryDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>As long as the kernel tracks such a connection.</summary>
    static readonly TimeSpan HalfClosedTimeout = TimeSpan.FromMinutes(1);

    /// <summary>Serves each connection until the listener is disposed. A connection is reset if serving it throws.</summary>
    /// <param name="warn">Gets a reason and a message for an exception that no broken connection explains.</param>
    public static async Task AcceptAsync(Func<Task<Socket>> accept, Func<Socket, Task> serve, Action<string, string> warn)
    {
        while (true)
            try
            {
                _ = ServeAsync(await accept().ConfigureAwait(false), serve, warn);
            }
            catch (ObjectDisposedException)
            {
                return;
            }
            catch (SocketException error)
            {
                // Unless a caller left before it was accepted, the error lasts, as when descriptors have run out.
                if (error.SocketErrorCode is not (SocketError.ConnectionAborted or SocketError.ConnectionReset))
                    await Task.Delay(AcceptRetryDelay).ConfigureAwait(false);
            }
    }

    /// <summary>Until both sides have closed. Either may do so first.</summary>
    /// <param name="use">Is disposed early if only the caller keeps the connection open.</param>
    public static async Task JoinAsync(Socket caller, Stream server, IDisposable? use, CancellationToken cancel, CancellationToken hostDied)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancel, hostDied);
        using var stream = new NetworkStream(caller);
        var sending = SendAsync(stream, server, end.Token);
        try
        {
            await server.CopyToAsync(stream, BufferSize, end.Token).ConfigureAwait(false);
        }
        catch
        {
            await end.CancelAsync().ConfigureAwait(false);
            await sending.ConfigureAwait(false); // If it throws, that is the cause.
            throw;
        }
        caller.Shutdown(SocketShutdown.Send);
        if (server is not NetworkStream) return;

        // A client's pool may never notice that the server has closed its side.
        await sending.WaitAsync(HalfClosedTimeout, end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        use?.Dispose();
        await sending.ConfigureAwait(false);
    }

    /// <summary>Until the server has closed, for a caller that cannot be closed in one direction.</summary>
    public static async Task JoinAsync(Stream fromCaller, Stream toCaller, Stream server, CancellationToken cancel)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var sending = SendAsync(fromCaller, server, end.Token);
        try
        {
            await server.CopyToAsync(toCaller, BufferSize, cancel).ConfigureAwait(false);
        }
        finally
        {
            await end.CancelAsync().ConfigureAwait(false);
            await sending.ConfigureAwait(false);
        }
    }

    static async Task ServeAsync(Socket caller, Func<Socket, Task> serve, Action<string, string> warn)
    {
        using var _ = caller;
        try
        {
            caller.NoDelay = true;
            await serve(caller).ConfigureAwait(false);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            caller.Close(timeout: 0); // It could take an orderly close for the end of a response.
            if (!IsBreak(error)) warn("ProxyFailed", $"a connection was reset by a bug in Gossip; please report it: {error}");
        }
    }

    static async Task SendAsync(Stream caller, Stream server, CancellationToken cancel)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(BufferSize);
        var isReading = true;
        try
        {
            while (await caller.ReadAsync(buffer, cancel).ConfigureAwait(false) is > 0 and var read)
            {
                isReading = false;
                await server.WriteAsync(buffer.AsMemory(0, read), cancel).ConfigureAwait(false);
                isReading = true;
            }
            isReading = false;
            if (server is NetworkStream direct) direct.Socket.Shutdown(SocketShutdown.Send);
            else ((IHalfClosable)server).EndOutput();
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // A server that no longer reads may have responded. But one whose caller is gone would wait for ever.
            if (!isReading && IsBreak(error) || cancel.IsCancellationRequested) return;
            (server as NetworkStream)?.Socket.Close(timeout: 0);
            await server.DisposeAsync().ConfigureAwait(false);
            if (!IsBreak(error)) throw;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    static bool IsBreak(Exception error) =>
        error is SocketException or IOException or OperationCanceledException or ObjectDisposedException;
}
