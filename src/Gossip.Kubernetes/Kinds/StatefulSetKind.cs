using System.Text.Json.Nodes;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using k8s.Models;

namespace Gossip.Kubernetes.Kinds;

/// <summary>StatefulSets: pods with names and volumes that stay theirs.</summary>
sealed class StatefulSetKind : WorkloadKind
{
    public static readonly StatefulSetKind Instance = new()
    {
        Kind = "StatefulSet",
        Plural = "statefulsets",
        Singular = "statefulset",
        ShortName = "sts",
        Group = "apps",
        Model = typeof(V1StatefulSet),
    };

    public override IReadOnlyList<Column> Columns { get; } =
    [
        Column.OfName,
        new("Ready", (shown, _) => $"{StatusOf(shown, "readyReplicas")}/{Wanted(shown)}"),
        Column.OfAge,
        new("Containers", (shown, _) => OfContainers(shown, "name"), Wide: true),
        new("Images", (shown, _) => OfContainers(shown, "image"), Wide: true),
    ];

    protected override bool IsRolledOut => true;

    /// <summary>The volumes of its claim templates are volumes of its pods, as Kubernetes' controller makes them.</summary>
    public override JsonObject Normalize(JsonObject root)
    {
        if (root.Below("spec", "volumeClaimTemplates") is not JsonArray { Count: > 0 } claims) return root;
        if (root.Below("spec", "template", "spec") is not JsonObject pod) return root;
        var there = (pod["volumes"] as JsonArray ?? []).Select(volume => volume.Below("name").AsText()).ToHashSet(StringComparer.Ordinal);
        var missing = claims.Select(claim => claim.Below("metadata", "name").AsText())
            .Where(name => name.Length > 0 && !there.Contains(name)).Distinct(StringComparer.Ordinal).ToArray();
        if (missing.Length == 0) return root;
        var complete = (JsonObject)root.DeepClone();
        pod = (JsonObject)complete.Below("spec", "template", "spec")!;
        if (pod["volumes"] is not JsonArray volumes) pod["volumes"] = volumes = [];
        foreach (var name in missing)
            volumes.Add((JsonNode)new JsonObject { ["name"] = name, ["persistentVolumeClaim"] = new JsonObject { ["claimName"] = name } });
        return complete;
    }

    public override PodPart? PodOf(JsonObject root) => base.PodOf(Normalize(root));

    public override void Label(JsonObject metadata, PodView pod)
    {
        if (metadata["labels"] is not JsonObject labels) metadata["labels"] = labels = [];
        labels["statefulset.kubernetes.io/pod-name"] = pod.Name;
        labels["apps.kubernetes.io/pod-index"] = pod.Id.Key.ToString();
        labels["controller-revision-hash"] = NameOf(pod.Owner.Name, pod.Id.Template);
    }

    protected override void Complete(JsonObject status, ObjectView held, PodView[] pods, int wanted, ClusterIndex cluster)
    {
        var template = cluster.TemplateHash(held.Uid) ?? 0;
        var updated = pods.Count(pod => pod.Id.Template == template);
        var old = pods.FirstOrDefault(pod => pod.Id.Template != template)?.Id.Template ?? template;
        status["updatedReplicas"] = updated;
        status["currentReplicas"] = pods.Count(pod => pod.Id.Template == old);
        status["updateRevision"] = NameOf(held.Name.Name, template);
        status["currentRevision"] = NameOf(held.Name.Name, old);
    }

    static string NameOf(string workload, ulong template) => $"{workload}-{Revisions.HashOf(template)}";
}
