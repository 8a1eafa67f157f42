using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Bounds;

/// <summary>
/// Stores the writes that a quota counts one at a time, each after a last check. Otherwise concurrent ones would all see the same room.
/// Thread-safe.
/// </summary>
sealed class QuotaGate(ClusterAccess node)
{
    readonly Lock gate = new();
    readonly Dictionary<(string Namespace, string Kind), Task> lastWrites = []; // while any is in progress

    /// <param name="wanted">The document that the request stores.</param>
    /// <param name="present">The object before; null for a new one.</param>
    /// <param name="cluster">The view in which it had room.</param>
    /// <exception cref="RequestRejected">Another write has taken the room.</exception>
    public async Task<Reply> StoreAsync(
        Request request, Submission write, JsonObject wanted, JsonObject? present, ClusterIndex cluster, CancellationToken ct)
    {
        var (kind, name) = (write.Kind, write.Name);
        if (write.OfStatus || !NamespaceBounds.TakesQuota(wanted, present, kind, name, cluster)) return await node.AskAsync(request, ct);

        var queue = (name.Namespace, name.Kind);
        Task<Reply> stored;
        lock (gate) lastWrites[queue] = stored = StoreAfterAsync(lastWrites.GetValueOrDefault(queue, Task.CompletedTask));
        _ = stored.ContinueWith(Forget, TaskScheduler.Default);
        return await stored.WaitAsync(ct);

        async Task<Reply> StoreAfterAsync(Task previous)
        {
            await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
            ct.ThrowIfCancellationRequested();
            await node.CatchUpAsync(kind, ct);
            var now = await node.LookAsync(ct);
            // An earlier write may have been of this very object, which must not count twice.
            var current = now.Find(name) is { } held ? ManifestMapper.ToJson(held) : null;
            var refused = NamespaceBounds.Refuse(wanted, current, kind, name, now);
            // The node stores it even if the client leaves, so the next write must wait for that.
            return refused is null ? await node.AskAsync(request, CancellationToken.None) : throw new RequestRejected(refused);
        }

        void Forget(Task ended)
        {
            lock (gate)
                if (lastWrites.GetValueOrDefault(queue) == ended) lastWrites.Remove(queue);
        }
    }
}
