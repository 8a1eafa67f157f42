using System.IO.Pipelines;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Node;
using Gossip.Node.Traffic;

namespace Gossip.Kubernetes.Proxying;

/// <summary>A TCP connection to a pod, made by the pod's own node as for a port-forward. It needs no route and no root.</summary>
sealed class PodPortStream : Stream
{
    readonly CancellationTokenSource closed = new();
    readonly Stream input, output;

    /// <summary>Thrown after the last byte. Completing the pipe with it would drop a response that came before a reset.</summary>
    volatile IOException? broken;

    /// <param name="counted">Ends with the connection.</param>
    public PodPortStream(PodAccess pods, ObjectName pod, int port, ServiceCall? counted = null)
    {
        var (toPod, fromPod) = (new Pipe(), new Pipe());
        (input, output) = (fromPod.Reader.AsStream(), toPod.Writer.AsStream());
        _ = RelayAsync();

        async Task RelayAsync()
        {
            using var call = counted;
            try
            {
                var sent = toPod.Reader.AsStream();
                var received = fromPod.Writer.AsStream();
                if (call is null) await pods.ForwardAsync(pod.Namespace, pod.Name, port, sent, received, closed.Token);
                else await pods.RelayAsync(pod.Namespace, pod.Name, port, sent, received, closed.Token);
            }
            catch (Exception error) when (error is not OutOfMemoryException)
            {
                broken = new IOException(error is PodAccessException ? error.Message : $"the connection to pod {pod.Name} broke");
            }
            await fromPod.Writer.CompleteAsync();
            await toPod.Reader.CompleteAsync();
        }
    }

    /// <summary>Connects to any pod of a Service that may sleep.</summary>
    /// <exception cref="IOException">It did not wake.</exception>
    public static async Task<Stream> WakeAsync(PodAccess pods, WakeTarget target, CancellationToken ct)
    {
        var call = pods.Traffic!.Begin(target.Service, ServiceLoad.OneConnection);
        try
        {
            var serving = await target.PodsAsync(call, ct).FirstOrDefaultAsync(ct) ?? throw new IOException(call.Failure);
            var chosen = serving[Random.Shared.Next(serving.Length)];
            var pod = Kinds.PodKind.Instance.Name(target.Service.Namespace, chosen.PodName);
            return new PodPortStream(pods, pod, chosen.On(target.Port), call);
        }
        catch
        {
            call.Dispose();
            throw;
        }
    }

    public override bool CanRead => true;
    public override bool CanWrite => true;
    public override bool CanSeek => false;
    public override long Length => throw new NotSupportedException();
    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken ct = default) =>
        Checked(await input.ReadAsync(buffer, ct), buffer.Length);

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken ct = default) => output.WriteAsync(buffer, ct);
    public override int Read(byte[] buffer, int offset, int count) => Checked(input.Read(buffer, offset, count), count);
    public override void Write(byte[] buffer, int offset, int count) => output.Write(buffer, offset, count);
    public override Task FlushAsync(CancellationToken ct) => Task.CompletedTask; // Each write is flushed.
    public override void Flush() { }
    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();
    public override void SetLength(long value) => throw new NotSupportedException();

    int Checked(int read, int wanted) => read == 0 && wanted > 0 && broken is { } error ? throw error : read;

    protected override void Dispose(bool disposing)
    {
        if (disposing) _ = closed.CancelAsync();
        base.Dispose(disposing);
    }
}
