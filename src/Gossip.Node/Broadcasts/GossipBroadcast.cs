using System.Text;
using Gossip.Core.Broadcasts;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Node.Queues;

namespace Gossip.Node.Broadcasts;

/// <summary>Checks the app's calls, and passes them to the running node.</summary>
sealed class GossipBroadcast(GossipNode node, Subscriptions subscriptions) : IGossipBroadcast
{
    /// <summary>Rejects half a surrogate pair, which would arrive as another topic.</summary>
    static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    readonly Lazy<QueueJson> json = new(() => new QueueJson(node.Options.Queues.Json));

    public async Task PublishAsync<T>(string topic, T message, CancellationToken cancel = default)
    {
        CheckTopic(topic);
        var body = json.Value.Write(message, reader: subscriptions.TypeOf(topic));
        await SendAsync(topic, body, includesSelf: true, cancel).ConfigureAwait(false);
    }

    public IGossipSubscription<T> Subscribe<T>(string topic) =>
        json.Value.ErrorOf(typeof(T)) is { } error ? throw new NotSupportedException(error) : Subscribe(topic, json.Value.Read<T>);

    public IGossipSubscription<T> Subscribe<T>(string topic, Func<ReadOnlyMemory<byte>, T> read)
    {
        CheckTopic(topic);
        return subscriptions.Add(topic, read);
    }

    /// <returns>How many other nodes it was sent to.</returns>
    public async Task<int> SendAsync(string topic, ReadOnlyMemory<byte> message, bool includesSelf, CancellationToken cancel)
    {
        CheckTopic(topic);
        if (message.Length > Broadcast.MaxBodyBytes)
            throw new ArgumentException($"The message for '{ShownText.Of(topic)}' takes {message.Length} bytes, and the limit is "
                + $"{Broadcast.MaxBodyBytes} (1 MiB). Store it elsewhere and send a key.", nameof(message));
        cancel.ThrowIfCancellationRequested();
        var running = await node.StartedAsync(cancel).ConfigureAwait(false);
        var reply = await running.Loop.AskAsync(new SendBroadcast(topic, message, includesSelf), cancel).ConfigureAwait(false);
        return reply is BroadcastSent sent ? sent.Peers : throw new InvalidOperationException(((Refused)reply).Message);
    }

    static void CheckTopic(string topic)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        if (StrictUtf8.GetByteCount(topic) > Broadcast.MaxTopicBytes)
            throw new ArgumentException($"A topic may take {Broadcast.MaxTopicBytes} bytes of UTF-8. Use a hash of it.", nameof(topic));
    }
}
