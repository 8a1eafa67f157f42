namespace Gossip.Node.Queues;

/// <summary>Runs the app's enqueue hooks.</summary>
sealed class EnqueueHooks(GossipNode node)
{
    /// <returns>The job's headers, serialized.</returns>
    public byte[] Run(string queue, IReadOnlyDictionary<string, string> headers)
    {
        ArgumentNullException.ThrowIfNull(headers);
        var hooks = node.Options.Queues.Hooks;
        if (hooks.Count == 0) return headers.Count == 0 ? [] : JobHeaders.Write(queue, headers);

        var context = new EnqueueContext { Queue = queue, Services = node.App.Services ?? NoServices.Instance };
        foreach (var header in headers) context.Headers.Add(header);
        foreach (var hook in hooks) hook(context);
        return context.Headers.Count == 0 ? [] : JobHeaders.Write(queue, context.Headers);
    }
}
