using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Templates;
using Gossip.Formats;
using Gossip.Formats.Compose.Lookup;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Backups;

/// <summary>Reads claims, and the workloads that use them, in a backup's documents. A claim's name is <c>NAMESPACE/NAME</c>.</summary>
static class ClaimDocuments
{
    public static bool IsClaim(JsonObject document) =>
        document["kind"].AsText() == PersistentVolumeClaimKind.Kind && document["apiVersion"].AsText() == "v1";

    public static string NameOf(JsonObject document) => $"{NamespaceOf(document)}/{document.Below("metadata", "name").AsText()}";

    public static string PathOf(string claim) =>
        $"api/v1/namespaces/{string.Join("/persistentvolumeclaims/", claim.Split('/', 2).Select(Uri.EscapeDataString))}";

    /// <summary>Empty for an unbound claim.</summary>
    public static string NodeOf(JsonObject claim) => claim.Annotation(ClaimBinding.NodeAnnotation);

    public static long SizeOf(JsonObject claim) => JsonQuantity.Whole(claim.Below("spec", "resources", "requests", "storage")) ?? 0;

    public static void Bind(JsonObject claim, string node)
    {
        claim.WithAnnotation(ClaimBinding.NodeAnnotation, node);
        if (claim.Annotation(ProjectFacts.FirstNode).Length > 0) claim.WithAnnotation(ProjectFacts.FirstNode, node);
    }

    /// <summary>Of a workload or a pod; null for other objects.</summary>
    public static JsonObject? TemplateOf(JsonObject document) => document["kind"].AsText() == PodKind.Kind
        ? document
        : (document.Below("spec", "jobTemplate", "spec", "template") ?? document.Below("spec", "template")) is JsonObject template
            && template.Below("spec", "containers") is JsonArray ? template : null;

    /// <summary>For each pod that the object makes, the claims that must be on its node.</summary>
    public static IEnumerable<(PodTemplate? Pod, string[] Claims)> UsesOf(JsonObject document, IReadOnlyCollection<string> claims)
    {
        if (TemplateOf(document) is not { } template) yield break;
        var space = NamespaceOf(document);
        string[] shared =
        [
            .. (template.Below("spec", "volumes") as JsonArray ?? [])
                .Select(one => one.Below("persistentVolumeClaim", "claimName").AsText())
                .Concat(ContainerAnnotations.Split(template.Annotation(ClaimBook.CompanionsAnnotation)))
                .Where(name => name.Length > 0).Select(name => $"{space}/{name}"),
        ];
        var byOrdinal = MadeBy(document, claims).ToArray();
        if (shared.Length + byOrdinal.Length == 0) yield break;
        var pod = PodTemplateReader.TryRead(Encoding.UTF8.GetBytes(WithoutMounts(template).ToJsonString()), out _);
        if (shared.Length > 0) yield return (pod, shared);
        foreach (var own in byOrdinal) yield return (pod, [.. own, .. shared]);
    }

    /// <summary>Those of the claims that a StatefulSet's templates made, by the pod's ordinal.</summary>
    public static IEnumerable<IGrouping<string, string>> MadeBy(JsonObject document, IReadOnlyCollection<string> claims) =>
        from template in document.Below("spec", "volumeClaimTemplates") as JsonArray ?? []
        let prefix = $"{NamespaceOf(document)}/{template.Below("metadata", "name").AsText()}-{document.Below("metadata", "name").AsText()}-"
        from claim in claims
        where claim.StartsWith(prefix, StringComparison.Ordinal) && claim[prefix.Length..].All(char.IsAsciiDigit)
        group claim by claim[prefix.Length..];

    /// <summary>A StatefulSet's template mounts volumes that it does not declare.</summary>
    static JsonNode WithoutMounts(JsonObject template)
    {
        var copy = template.DeepClone();
        foreach (var list in (string[])["containers", "initContainers"])
            foreach (var container in (copy.Below("spec", list) as JsonArray ?? []).OfType<JsonObject>()) container.Remove("volumeMounts");
        return copy;
    }

    static string NamespaceOf(JsonObject document) =>
        document.Below("metadata", "namespace").AsText() is { Length: > 0 } space ? space : ObjectMeta.DefaultNamespace;
}
