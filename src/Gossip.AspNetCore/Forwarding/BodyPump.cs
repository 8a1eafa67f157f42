using System.IO.Pipelines;
using Gossip.Node.Links;
using Microsoft.AspNetCore.Http.Features;

namespace Gossip.AspNetCore;

/// <summary>Sends what a client sends to the instance's host, while the response goes the other way.</summary>
sealed class BodyPump
{
    readonly LinkStream stream;
    readonly PipeReader reader;
    readonly Task sending;

    /// <param name="readPart">See <see cref="OriginalBody.GetReadPart"/>.</param>
    public BodyPump(LinkStream stream, PipeReader reader, Stream? readPart = null, IHttpRequestTrailersFeature? trailers = null)
    {
        this.stream = stream;
        this.reader = reader;
        sending = SendAsync(readPart, trailers);
    }

    /// <summary>Follows the end of the stream. A cancelled token would leave Kestrel unable to drain the rest of the body.</summary>
    public Task StopAsync()
    {
        if (!sending.IsCompleted) reader.CancelPendingRead();
        return sending;
    }

    async Task SendAsync(Stream? readPart, IHttpRequestTrailersFeature? trailers)
    {
        try
        {
            if (readPart is not null) await ReplayAsync(readPart);
            for (var isComplete = false; !isComplete && stream.State == StreamState.Open;)
            {
                var read = await reader.ReadAsync();
                foreach (var segment in read.Buffer) await stream.SendDataAsync(HttpMessage.Data, segment);
                reader.AdvanceTo(read.Buffer.End);
                isComplete = read.IsCompleted;
            }
            stream.Send(HttpMessage.BodyEnd, HttpCodec.EncodeTrailers(trailers is { Available: true } ? trailers.Trailers : null));
        }
        catch (Exception error)
        {
            // It is for the app to handle, as if it had made the read.
            stream.Send(HttpMessage.Error, HttpCodec.EncodeError(error));
        }
    }

    async Task ReplayAsync(Stream readPart)
    {
        readPart.Position = 0;
        var buffer = new byte[Math.Min(readPart.Length, LinkWire.MaxBody)];
        while (readPart.Position < readPart.Length && stream.State == StreamState.Open)
            await stream.SendDataAsync(HttpMessage.Data, buffer.AsMemory(0, await readPart.ReadAsync(buffer)));
    }
}
