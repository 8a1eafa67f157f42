using System.Text.Json.Nodes;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Api;

/// <summary>
/// Keeps an update from giving an orphan back to a deleted workload, which would have it collected. The version cannot tell an outdated
/// copy: a PUT or an apply may have none, and kubectl replace fills in the present one.
/// </summary>
static class DeletedOwners
{
    /// <summary>Null if the update adds no such owner.</summary>
    public static async Task<ApiAnswer?> RejectAsync(ClusterAccess node, Submission update, JsonObject present, CancellationToken ct)
    {
        if (update.OfStatus || update.Kind is not (PodKind or ReplicaSetKind or JobKind or PersistentVolumeClaimKind)) return null;
        foreach (var owner in OwnersOf(update.Root).ExceptBy(OwnersOf(present).Select(UidOf), UidOf))
        {
            var kind = ServedKinds.Of(owner);
            if (kind is not (WorkloadKind or CronJobKind)) continue;
            var name = owner["name"].AsText();
            var found = await node.FindAsync(kind, update.Name.Namespace, name, ct);
            if (found is { Held: not { Deleting: true } } && found.Shown.Uid == UidOf(owner)) continue;
            return Statuses.Conflict(
                update.Kind, update.Name.Name,
                $"its new owner {kind.Kind} {name} has been deleted, so it would be too: remove that from metadata.ownerReferences");
        }
        return null;
    }

    static IEnumerable<JsonObject> OwnersOf(JsonObject root) =>
        (root.Below("metadata", "ownerReferences") as JsonArray ?? []).OfType<JsonObject>();

    static string UidOf(JsonObject owner) => owner["uid"].AsText();
}
