using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.Requests;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;

namespace Gossip.Kubernetes.Bounds;

/// <summary>
/// Stores the writes to a namespace with a quota one at a time, each after a last check. Otherwise concurrent ones would all see the
/// same room. Thread-safe.
/// </summary>
sealed class QuotaGate(ClusterAccess node)
{
    readonly Lock gate = new();
    readonly Dictionary<string, Task> lastWrites = new(StringComparer.Ordinal); // by namespace, while any is in progress

    /// <param name="wanted">The document that the request stores.</param>
    /// <param name="present">The object before; null for a new one.</param>
    /// <param name="cluster">The view in which it had room.</param>
    /// <exception cref="RequestRejected">Another write has taken the room.</exception>
    public async Task<Reply> StoreAsync(
        Request request, Submission write, JsonObject wanted, JsonObject? present, ClusterIndex cluster, CancellationToken ct)
    {
        var @namespace = write.Name.Namespace;
        var mayTakeMore = present is null || !write.OfStatus && write.Kind is PodKind or ServiceKind or PersistentVolumeClaimKind;
        if (!mayTakeMore || @namespace.Length == 0 || NamespaceUsage.LimitsOf(cluster.View, @namespace).Quotas.IsEmpty)
            return await node.AskAsync(request, ct);

        Task<Reply> stored;
        lock (gate) lastWrites[@namespace] = stored = StoreAfterAsync(lastWrites.GetValueOrDefault(@namespace, Task.CompletedTask));
        _ = stored.ContinueWith(Forget, TaskScheduler.Default);
        return await stored.WaitAsync(ct);

        async Task<Reply> StoreAfterAsync(Task previous)
        {
            await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
            ct.ThrowIfCancellationRequested();
            var refused = NamespaceBounds.Refuse(wanted, present, write.Kind, write.Name, await node.LookAsync(ct));
            // The node stores it even if the client leaves, so the next write must wait for that.
            return refused is null ? await node.AskAsync(request, CancellationToken.None) : throw new RequestRejected(refused);
        }

        void Forget(Task ended)
        {
            lock (gate)
                if (lastWrites.GetValueOrDefault(@namespace) == ended) lastWrites.Remove(@namespace);
        }
    }
}
