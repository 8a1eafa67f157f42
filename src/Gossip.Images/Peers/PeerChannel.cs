using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Text.Json;
using Gossip.Core.View;
using Gossip.Node.Streams;

namespace Gossip.Images.Peers;

/// <summary>Another node failed, or sent something wrong. Unlike an error of this node's disk, it is a reason to ask the next.</summary>
sealed class PeerException(string message, Exception? cause = null) : Exception(message, cause);

/// <summary>One session between two image stores: JSON messages, each after its length, and the bytes of a blob.</summary>
/// <param name="close">Ends the session. Null on the side that serves.</param>
sealed class PeerChannel(Stream input, Stream output, Func<ValueTask>? close = null) : IAsyncDisposable
{
    const int MaxMessageBytes = 64 * 1024;

    static readonly TimeSpan BusyPause = TimeSpan.FromMilliseconds(500);

    /// <summary>Sends a request, as often as the node is busy, and returns its first response.</summary>
    /// <exception cref="PeerException">The node cannot be reached, or the request failed there.</exception>
    public static async Task<(PeerChannel Channel, PeerMessage Response)> CallAsync(
        ClusterLink cluster, NodeView node, PeerMessage request, CancellationToken cancel)
    {
        while (true)
        {
            var channel = await ConnectAsync(cluster, node, cancel).ConfigureAwait(false);
            try
            {
                await channel.SendAsync(request with { Node = cluster.Node }, cancel).ConfigureAwait(false);
                var response = await channel.ReceiveAsync(cancel).ConfigureAwait(false);
                if (response.Verb == PeerVerb.Failed) throw new PeerException(response.Error ?? "the request failed");
                if (response.Verb != PeerVerb.Busy) return (channel, response);
            }
            catch
            {
                await channel.DisposeAsync().ConfigureAwait(false);
                throw;
            }
            await channel.DisposeAsync().ConfigureAwait(false);
            await Task.Delay(BusyPause * (1 + Random.Shared.NextDouble()), cluster.Time, cancel).ConfigureAwait(false);
        }
    }

    /// <summary>Like <see cref="CallAsync"/>, with a server in this process that knows the request already.</summary>
    public static async Task<(PeerChannel Channel, PeerMessage Response)> CallLocallyAsync(
        Func<PeerChannel, CancellationToken, Task> serve, CancellationToken cancel)
    {
        var (requests, responses, gone) = (new Pipe(), new Pipe(), CancellationTokenSource.CreateLinkedTokenSource(cancel));
        var serving = serve(new PeerChannel(requests.Reader.AsStream(), responses.Writer.AsStream()), gone.Token);
        var channel = new PeerChannel(responses.Reader.AsStream(), requests.Writer.AsStream(), async () =>
        {
            await gone.CancelAsync().ConfigureAwait(false);
            await serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            gone.Dispose();
        });
        // If this is cancelled, so is the server.
        return (channel, await channel.ReceiveAsync(cancel).ConfigureAwait(false));
    }

    public async Task SendAsync(PeerMessage message, CancellationToken cancel)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(message, PeerJson.Default.PeerMessage);
        var frame = new byte[sizeof(int) + json.Length];
        BinaryPrimitives.WriteInt32LittleEndian(frame, json.Length);
        json.CopyTo(frame, sizeof(int));
        await SendAsync(frame, cancel).ConfigureAwait(false);
    }

    public async ValueTask SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancel)
    {
        try
        {
            await output.WriteAsync(bytes, cancel).ConfigureAwait(false);
        }
        catch (IOException lost)
        {
            throw new PeerException(lost.Message, lost);
        }
    }

    public async Task<PeerMessage> ReceiveAsync(CancellationToken cancel)
    {
        var prefix = new byte[sizeof(int)];
        await ReceiveAsync(prefix, cancel).ConfigureAwait(false);
        var length = BinaryPrimitives.ReadInt32LittleEndian(prefix);
        if (length is < 0 or > MaxMessageBytes) throw new PeerException($"the other node sent a message of {length} bytes");
        var json = new byte[length];
        await ReceiveAsync(json, cancel).ConfigureAwait(false);
        try
        {
            return JsonSerializer.Deserialize(json, PeerJson.Default.PeerMessage) ?? throw new JsonException("null");
        }
        catch (JsonException malformed)
        {
            throw new PeerException("the other node sent a malformed message", malformed);
        }
    }

    /// <summary>Fills the buffer.</summary>
    public async ValueTask ReceiveAsync(Memory<byte> buffer, CancellationToken cancel)
    {
        try
        {
            await input.ReadExactlyAsync(buffer, cancel).ConfigureAwait(false);
        }
        catch (IOException lost)
        {
            throw new PeerException(lost is EndOfStreamException ? "the other node ended the session" : lost.Message, lost);
        }
    }

    /// <exception cref="PeerException">The next message is not <see cref="PeerVerb.Done"/>.</exception>
    public async Task ExpectDoneAsync(CancellationToken cancel)
    {
        if (await ReceiveAsync(cancel).ConfigureAwait(false) is { Verb: not PeerVerb.Done } other)
            throw new PeerException(other.Error ?? $"the other node sent {other.Verb}");
    }

    public ValueTask DisposeAsync() => close?.Invoke() ?? ValueTask.CompletedTask;

    static async Task<PeerChannel> ConnectAsync(ClusterLink cluster, NodeView node, CancellationToken cancel)
    {
        try
        {
            var session = await cluster.Connect(node.Member.Address, cancel).ConfigureAwait(false);
            return new PeerChannel(session.Output, session.Input, session.DisposeAsync);
        }
        catch (IOException lost)
        {
            throw new PeerException(lost.Message, lost);
        }
    }
}
