using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Api;

/// <summary>Writes that would keep a deletion from ending.</summary>
static class Terminating
{
    /// <summary>Null unless the namespace or the kind is being deleted.</summary>
    public static ApiAnswer? RejectCreate(ServedKind kind, ObjectName name, ClusterIndex cluster)
    {
        if (kind.WhyNotCreated(cluster) is { } why) return Statuses.NotAllowed(why);
        if (cluster.HasNamespace(name.Namespace) || cluster.Find(NamespaceKind.Instance.Name("", name.Namespace)) is null) return null;
        // Controllers recognize the cause, and stop retrying.
        var answer = Statuses.Forbidden(
            kind, name.Name, $"unable to create new content in namespace {name.Namespace} because it is being terminated");
        answer.Body["details"]!["causes"] = new JsonArray(new JsonObject
        {
            ["reason"] = "NamespaceTerminating",
            ["message"] = $"namespace {name.Namespace} is being terminated",
            ["field"] = "metadata.namespace",
        });
        return answer;
    }

    public static IEnumerable<ForbiddenChange> NewFinalizers(JsonObject present, JsonObject wanted)
    {
        if (present.Below("metadata", "deletionTimestamp") is null) yield break;
        if (FinalizersOf(wanted).Except(FinalizersOf(present)).ToArray() is { Length: > 0 } added)
            yield return new ForbiddenChange("metadata.finalizers", FaultReason.Forbidden,
                $"no new finalizers can be added if the object is being deleted, found new finalizers {string.Join(", ", added)}");
    }

    public static IEnumerable<string> FinalizersOf(JsonObject root) =>
        (root.Below("metadata", "finalizers") as JsonArray ?? []).Select(name => name.AsText());
}
