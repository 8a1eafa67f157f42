namespace Gossip.AspNetCore;

/// <summary>A forwarded request's response body, or both directions of its upgraded connection.</summary>
sealed class ResponseStream(ForwardedRequest request, bool isTunnel) : BodyStream
{
    public override bool CanRead => isTunnel;
    public override bool CanWrite => true;

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        isTunnel ? request.Body.ReadAsync(buffer, cancellationToken) : throw new NotSupportedException();

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        await request.Response.Writer.WriteAsync(buffer, cancellationToken);

    public override async Task FlushAsync(CancellationToken cancellationToken) =>
        await request.Response.Writer.FlushAsync(cancellationToken);

    public override void Write(byte[] buffer, int offset, int count)
    {
        request.RequireSynchronousIO(nameof(WriteAsync));
        base.Write(buffer, offset, count);
    }

    public override void Flush()
    {
        request.RequireSynchronousIO(nameof(WriteAsync));
        FlushAsync(CancellationToken.None).GetAwaiter().GetResult();
    }
}
