using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Gossip.AspNetCore;

/// <summary>
/// The app's stream and pipe for an <see cref="OriginalBody"/>. As with Kestrel, what the app has only peeked at through the pipe is still
/// in the stream.
/// </summary>
/// <param name="server">Null if the request came over a link.</param>
sealed class RequestBody(HttpContext http, OriginalBody original, IRequestBodyPipeFeature? server) : BodyStream, IRequestBodyPipeFeature
{
    PipeReader? reader;
    RequestBodyPipeFeature? fallback;

    public override bool CanRead => true;

    public PipeReader Reader
    {
        get
        {
            // The server's own reader copies less.
            var mayStepAside = server is not null && reader is null && !original.MayBeForwarded;
            if (mayStepAside && http.Request.Body == this) http.Request.Body = original.Source;
            if (http.Request.Body != this) return (server ?? (fallback ??= new(http))).Reader;
            if (reader is not null) return reader;

            reader = PipeReader.Create(original);
            http.Response.OnCompleted(() => reader.CompleteAsync().AsTask());
            return reader;
        }
    }

    Stream Source => reader?.AsStream(leaveOpen: true) ?? original;

    public override int Read(byte[] buffer, int offset, int count) => Source.Read(buffer, offset, count);

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        Source.ReadAsync(buffer, cancellationToken);
}
