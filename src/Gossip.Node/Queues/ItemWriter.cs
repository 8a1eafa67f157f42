using Gossip.Core.Primitives;
using Gossip.Core.Requests;

namespace Gossip.Node.Queues;

/// <summary>Serializes items, and rejects one that its queue's handler could not read. It also works before the node starts.</summary>
sealed class ItemWriter(GossipNode node)
{
    readonly Lazy<QueueJson> json = new(() => new QueueJson(node.Options.Queues.Json));

    /// <summary>
    /// A node label for each handler whose item type cannot always be read. By it, a host without the handler tells such a type from one
    /// that is meant only for writing.
    /// </summary>
    public static IEnumerable<string> LabelsOf(GossipOptions options)
    {
        if (options.Queues.Handlers.Count == 0) yield break;
        var json = new QueueJson(options.Queues.Json);
        foreach (var (queue, handler) in options.Queues.Handlers)
            if (json.HasUnreadablePart(handler.Types[0])) yield return LabelOf(queue, handler.Types[0]);
    }

    /// <exception cref="NotSupportedException">The item would not arrive whole.</exception>
    public ValueTask<byte[]> WriteAsync<TItem>(string queue, TItem item, CancellationToken cancel)
    {
        ArgumentNullException.ThrowIfNull(queue);
        return node.Options.Queues.Handlers.TryGetValue(queue, out var handler)
            ? new(json.Value.Write(item, handler.Types[0]))
            : WriteForPeerAsync(queue, item, cancel);
    }

    /// <summary>For many items of one queue.</summary>
    public async ValueTask<Func<TItem, byte[]>> ForQueueAsync<TItem>(string queue, CancellationToken cancel)
    {
        ArgumentNullException.ThrowIfNull(queue);
        var reader = node.Options.Queues.Handlers.GetValueOrDefault(queue)?.Types[0];
        if (reader is null && (QueueType<TItem>.IsDeclared || await IsReadByPeerAsync(queue, typeof(TItem), cancel).ConfigureAwait(false)))
            reader = typeof(TItem);
        return item => json.Value.Write(item, reader);
    }

    async ValueTask<byte[]> WriteForPeerAsync<TItem>(string queue, TItem item, CancellationToken cancel) =>
        (await ForQueueAsync<TItem>(queue, cancel).ConfigureAwait(false))(item);

    async ValueTask<bool> IsReadByPeerAsync(string queue, Type type, CancellationToken cancel)
    {
        if (!json.Value.HasUnreadablePart(type) || node.Current is not { } running) return false;
        var label = LabelOf(queue, type);
        return await running.Loop.AskAsync(Look.WithoutPods, cancel).ConfigureAwait(false) is Seen { View.Nodes: var peers }
            && peers.Any(peer => peer.Member.IsLive && peer.Labels[label] is not null);
    }

    static string LabelOf(string queue, Type type) => $"gossip.dev/reads-{(uint)StableHash.Of($"{queue} {type}"):x8}";
}
