using System.IO.Pipelines;
using Gossip.Core.Ports;

namespace Gossip.Node.Streams;

/// <summary>A TCP connection to a pod, made by the pod's own node as for a port-forward. It needs no route and no root.</summary>
sealed class PodPortStream : SequentialStream, IHalfClosable
{
    readonly CancellationTokenSource closed = new();
    readonly TaskCompletionSource connected = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly Pipe toPod = new(), fromPod = new();
    readonly Stream input, output;

    /// <summary>Thrown after the last byte. Completing the pipe with it would drop a response that came before a reset.</summary>
    volatile IOException? broken;

    PodPortStream()
    {
        input = fromPod.Reader.AsStream();
        output = toPod.Writer.AsStream();
    }

    /// <summary>Returns when the pod has accepted the connection.</summary>
    /// <param name="isCounted">The caller keeps the pod's workload awake itself.</param>
    /// <exception cref="IOException">The pod or its node refuses, or is gone.</exception>
    public static async Task<Stream> OpenAsync(PodAccess pods, FarPod pod, int port, bool isCounted, CancellationToken cancel)
    {
        var stream = new PodPortStream();
        using (cancel.Register(stream.Dispose))
            await Task.WhenAny(stream.connected.Task, stream.RelayAsync(pods, pod, port, isCounted)).ConfigureAwait(false);
        if (stream.closed.IsCancellationRequested) throw new OperationCanceledException(cancel);
        return stream.connected.Task.IsCompleted || stream.broken is not { } error ? stream : throw error;
    }

    public void EndOutput() => toPod.Writer.Complete();

    public override bool CanRead => true;
    public override bool CanWrite => true;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken ct = default) =>
        Checked(await input.ReadAsync(buffer, ct).ConfigureAwait(false), buffer.Length);

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken ct = default) => output.WriteAsync(buffer, ct);

    async Task RelayAsync(PodAccess pods, FarPod pod, int port, bool isCounted)
    {
        var console = new PodConsole(toPod.Reader.AsStream(), fromPod.Writer.AsStream(), Null, null) { OnConnected = OnConnected };
        try
        {
            await pods.RelayAsync(pod, port, console, isCounted, closed.Token).ConfigureAwait(false);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            broken = new IOException(error is PodAccessException ? error.Message : $"the connection to pod {pod.Name} broke");
        }
        await fromPod.Writer.CompleteAsync().ConfigureAwait(false);
        await toPod.Reader.CompleteAsync().ConfigureAwait(false);
    }

    ValueTask OnConnected()
    {
        connected.TrySetResult();
        return default;
    }

    int Checked(int read, int wanted) => read == 0 && wanted > 0 && broken is { } error ? throw error : read;

    protected override void Dispose(bool disposing)
    {
        if (disposing) _ = closed.CancelAsync();
        base.Dispose(disposing);
    }
}
