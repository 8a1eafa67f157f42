using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Gossip.AspNetCore;

/// <summary>The server's response body, below all middleware. Once a request is to be forwarded, what they write is dropped.</summary>
sealed class OriginalResponse(IHttpResponseBodyFeature server) : BodyStream, IHttpResponseBodyFeature
{
    public IHttpResponseBodyFeature Server => server;

    public bool IsMuted { get; set; }

    public override bool CanWrite => true;

    Stream IHttpResponseBodyFeature.Stream => this;

    PipeWriter IHttpResponseBodyFeature.Writer => Target.Writer;

    IHttpResponseBodyFeature Target => IsMuted ? field ??= new StreamResponseBodyFeature(Null) : server;

    public void DisableBuffering() => Target.DisableBuffering();

    public Task StartAsync(CancellationToken cancellationToken) => Target.StartAsync(cancellationToken);

    public Task CompleteAsync() => Target.CompleteAsync();

    public Task SendFileAsync(string path, long offset, long? count, CancellationToken cancellationToken) =>
        Target.SendFileAsync(path, offset, count, cancellationToken);

    public override void Write(byte[] buffer, int offset, int count) => Target.Stream.Write(buffer, offset, count);

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        Target.Stream.WriteAsync(buffer, cancellationToken);

    public override void Flush() => Target.Stream.Flush();

    public override Task FlushAsync(CancellationToken cancellationToken) => Target.Stream.FlushAsync(cancellationToken);
}
