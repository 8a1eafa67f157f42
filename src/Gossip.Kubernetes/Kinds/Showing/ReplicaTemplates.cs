using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Core.View;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <summary>
/// The part of a document that all replicas of a template share, serialised once with its defaults. A replica gets nodes that refer to
/// those bytes, so only the fields that it sets are ever taken apart. Thread-safe.
/// </summary>
static class ReplicaTemplates
{
    /// <summary>A small workload would only be kept in memory twice.</summary>
    const int MinOrdinal = 16;

    static readonly ConditionalWeakTable<PodTemplate, StrongBox<JsonElement>> WithToken = [], WithoutToken = [];

    /// <summary>False for the pods of a kind that adds fields to each.</summary>
    public static bool Covers(PodView pod, ClusterIndex cluster) =>
        pod is { Id.Ordinal: >= MinOrdinal, Added.IsDefaultOrEmpty: true }
        && ServedKinds.Of(pod.Owner.Kind) is DeploymentKind or ReplicaSetKind or ReplicationControllerKind
        && cluster.Object(pod.OwnerUid) is { } owner && owner.TemplateHash == pod.Id.Template;

    public static JsonObject Of(ServedKind kind, PodView pod, ClusterIndex cluster)
    {
        var hasToken = TokenVolume.IsShownIn(pod, cluster);
        var documents = hasToken ? WithToken : WithoutToken;
        if (!documents.TryGetValue(pod.Template, out var document))
        {
            var first = PodSpecOf.Template(kind, pod, cluster);
            PodResources.Show((JsonObject)first["spec"]!, pod.Template);
            if (hasToken) TokenVolume.Show((JsonObject)first["spec"]!, pod.Template);
            document = new StrongBox<JsonElement>(JsonElement.Parse(JsonBytes.Plain(Defaults.FillIn(first, kind.Model))));
            documents.AddOrUpdate(pod.Template, document);
        }
        var root = JsonObject.Create(document.Value)!;
        root["metadata"]!["namespace"] = pod.Namespace;
        return root;
    }
}
