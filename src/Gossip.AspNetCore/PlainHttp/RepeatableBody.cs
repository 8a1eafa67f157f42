using System.Buffers;
using System.Net;
using Gossip.Node.Calls;

namespace Gossip.AspNetCore;

/// <summary>Streams a request's body from its start in each attempt. YARP's content can be sent only once.</summary>
sealed class RepeatableBody : HttpContent, IRepeatableContent
{
    const int ChunkBytes = 16 << 10;

    readonly Stream body;

    public RepeatableBody(Stream body, HttpContent replaced)
    {
        foreach (var (name, values) in replaced.Headers.NonValidated) Headers.TryAddWithoutValidation(name, values);
        this.body = body;
    }

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
        SerializeToStreamAsync(stream, context, CancellationToken.None);

    protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
    {
        body.Position = 0;
        using var buffer = MemoryPool<byte>.Shared.Rent(ChunkBytes);
        while (await body.ReadAsync(buffer.Memory, cancellationToken) is > 0 and var read)
        {
            await stream.WriteAsync(buffer.Memory[..read], cancellationToken);
            await stream.FlushAsync(cancellationToken);
        }
    }

    protected override bool TryComputeLength(out long length)
    {
        length = 0;
        return false;
    }
}
