using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Node.Queues;

/// <summary>Runs the app's enqueue hooks for the callers in one scope.</summary>
/// <param name="scope">Null for callers without one.</param>
sealed class EnqueueHooks(GossipNode node, IServiceProvider? scope = null)
{
    /// <returns>Null if the services make no difference, so that their caller can share an instance.</returns>
    public EnqueueHooks? ForScope(IServiceProvider services) =>
        services == node.App.Services || node.Options.Queues.Hooks.Count == 0 ? null : new EnqueueHooks(node, services);

    /// <returns>The job's headers, serialized.</returns>
    public byte[] Run(string queue, IReadOnlyDictionary<string, string> headers)
    {
        ArgumentNullException.ThrowIfNull(headers);
        var hooks = node.Options.Queues.Hooks;
        if (hooks.Count == 0) return headers.Count == 0 ? [] : JobHeaders.Write(queue, headers);

        // A scoped service from the root provider would be shared by all callers.
        var created = scope is null ? node.App.Services?.GetService<IServiceScopeFactory>()?.CreateAsyncScope() : null;
        try
        {
            var context = new EnqueueContext { Queue = queue, Services = scope ?? created?.ServiceProvider ?? NoServices.Instance };
            foreach (var header in headers) context.Headers.Add(header);
            foreach (var hook in hooks) hook(context);
            return context.Headers.Count == 0 ? [] : JobHeaders.Write(queue, context.Headers);
        }
        finally
        {
            // Dispose throws for a service that is only IAsyncDisposable, and the outbox has a synchronous enqueue.
            if (created is { } own) own.DisposeAsync().AsTask().GetAwaiter().GetResult();
        }
    }
}
