using System.IO.Pipelines;
using Gossip.Node.Links;
using Microsoft.AspNetCore.Http.Features;

namespace Gossip.AspNetCore;

/// <summary>
/// Sends what a client sends to the instance's host, while the response goes the other way. It waits for the client only while the app
/// does, because the time of a pending read counts against the client's minimum data rate.
/// </summary>
/// <param name="timer">Null if the server enforces that rate, or there is none.</param>
/// <param name="taken">Null for a tunnel.</param>
sealed class BodyPump(LinkStream stream, PipeReader reader, RateTimer? timer = null, SentBody? taken = null)
{
    readonly Lock gate = new();
    Task sending = Task.CompletedTask;
    TaskCompletionSource? demand;
    long sent, appWaitsAt;
    bool readsAhead;

    /// <param name="readPart">See <see cref="OriginalBody.GetReadPart"/>.</param>
    public void Start(Stream? readPart = null, IHttpRequestTrailersFeature? trailers = null) => sending = SendAsync(readPart, trailers);

    /// <summary>The app has read so many bytes, and waits for more.</summary>
    public void OnNeedData(long received)
    {
        lock (gate)
        {
            appWaitsAt = Math.Max(appWaitsAt, received);
            demand?.TrySetResult();
        }
    }

    /// <summary>For when the app's demand cannot be seen.</summary>
    public void ReadAhead(bool isOn)
    {
        lock (gate)
        {
            readsAhead = isOn;
            demand?.TrySetResult();
        }
    }

    /// <summary>Follows the end of the stream. A cancelled token would leave Kestrel unable to drain the rest of the body.</summary>
    public Task StopAsync()
    {
        if (!sending.IsCompleted) reader.CancelPendingRead();
        OnNeedData(long.MaxValue);
        return sending;
    }

    async Task SendAsync(Stream? readPart, IHttpRequestTrailersFeature? trailers)
    {
        try
        {
            if (readPart is not null) await ReplayAsync(readPart);
            if (taken is not null) await SendDataAsync(taken.Kept);
            for (var isComplete = false; !isComplete && stream.State == StreamState.Open;)
            {
                if (!reader.TryRead(out var read)) read = await ReadOnDemandAsync();
                foreach (var segment in read.Buffer)
                {
                    taken?.Add(segment.Span);
                    await SendDataAsync(segment);
                }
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

    async ValueTask<ReadResult> ReadOnDemandAsync()
    {
        while (NextDemand() is { } next) await next;
        return await (timer?.ReadAsync(reader, sent) ?? reader.ReadAsync());
    }

    /// <summary>Null if the app has read all that was sent, and waits.</summary>
    Task? NextDemand()
    {
        lock (gate)
        {
            demand = readsAhead || appWaitsAt >= sent ? null : new(TaskCreationOptions.RunContinuationsAsynchronously);
            return demand?.Task;
        }
    }

    ValueTask SendDataAsync(ReadOnlyMemory<byte> data)
    {
        sent += data.Length;
        return stream.SendDataAsync(HttpMessage.Data, data);
    }

    async Task ReplayAsync(Stream readPart)
    {
        readPart.Position = 0;
        var buffer = new byte[Math.Min(readPart.Length, LinkWire.MaxBody)];
        while (readPart.Position < readPart.Length && stream.State == StreamState.Open)
            await SendDataAsync(buffer.AsMemory(0, await readPart.ReadAsync(buffer)));
    }
}
