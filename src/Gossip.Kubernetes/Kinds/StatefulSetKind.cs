using System.Text.Json.Nodes;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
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

    public override string? NameProblem(string name) => Names.HostName(name);

    public override IReadOnlyList<Column> Columns { get; } =
    [
        Column.OfName,
        new("Ready", (shown, _) => ReadyOf(shown)),
        Column.OfAge,
        new("Containers", (shown, _) => OfContainers(shown, "name"), Wide: true),
        new("Images", (shown, _) => OfContainers(shown, "image"), Wide: true),
    ];

    protected override bool IsRolledOut => true;

    public override JsonObject Normalize(JsonObject root) => NormalForms.OfStatefulSet(root);

    protected override JsonObject Respelled(JsonObject root) => (JsonObject)root.DeepClone();

    public override JsonObject AsWritten(JsonObject stored) => ClaimTemplateVolumes.Remove(base.AsWritten(stored));

    public override bool TakeOutShown(JsonObject root, ClusterIndex cluster) => ClaimTemplateVolumes.Add(
        root, cluster.Find(Name(root.Below("metadata", "namespace").AsText(), root.Below("metadata", "name").AsText())));

    public override PodPart? PodOf(JsonObject root) => base.PodOf(Normalize(root));

    /// <summary>Its claims are created later, when nobody reads a response.</summary>
    public override string CaveatOf(JsonObject root, ClusterView cluster)
    {
        var fields = ManifestMapper.ToFields(root, this);
        var (@namespace, name) = (root.Below("metadata", "namespace").AsText(), root.Below("metadata", "name").AsText());
        var warnings =
            from template in Core.Kinds.StatefulSetKind.ClaimTemplates(path => ObjectRules.Json(fields, path))
            let first = PersistentVolumeClaimKind.Instance.Name(@namespace, $"{template.Key}-{name}-0")
            let warning = new ClaimStorage(first, path => ObjectRules.Json(template.Value, path), cluster).Warning
            where warning.Length > 0
            select $"claim template {template.Key}: {warning}";
        return string.Join("; ", warnings.Append(base.CaveatOf(root, cluster)).Where(warning => warning.Length > 0));
    }

    /// <summary>Operators find a pod's claims and DNS name here.</summary>
    public override void CompletePod(JsonObject metadata, JsonObject spec, PodView pod)
    {
        var name = PodName.Of(pod.Owner, pod.Id).ToString();
        spec["hostname"] = name;
        if (pod.Template.Subdomain.Length > 0) spec["subdomain"] = pod.Template.Subdomain;
        foreach (var claim in pod.Template.Volumes.OfType<ClaimVolume>().Where(claim => claim.IsOfPod))
        {
            var volumes = (JsonArray)(spec["volumes"] ??= new JsonArray());
            volumes.RemoveAll(volume => volume.Below("name").AsText() == claim.Name);
            volumes.Add((JsonNode)new JsonObject
            {
                ["name"] = claim.Name,
                ["persistentVolumeClaim"] = new JsonObject { ["claimName"] = $"{claim.Name}-{name}" },
            });
        }
    }

    protected override void Complete(JsonObject status, ObjectView held, Replicas replicas, int wanted, ClusterIndex cluster)
    {
        var template = cluster.TemplateHash(held.Uid) ?? 0;
        var pods = replicas.Pods.Where(pod => !PodInstances.AwaitsItsTurn(pod, cluster)).ToArray();
        var updated = pods.Count(pod => pod.Id.Template == template);
        var old = pods.FirstOrDefault(pod => pod.Id.Template != template)?.Id.Template ?? template;
        // A terminating pod still has its ordinal.
        status["replicas"] = cluster.PodsOf(held.Uid).Count(pod => !pod.IsForbidden && !PodInstances.AwaitsItsTurn(pod, cluster));
        status["collisionCount"] = 0;
        status["updatedReplicas"] = updated;
        status["currentReplicas"] = pods.Count(pod => pod.Id.Template == old);
        status["updateRevision"] = NameOf(held.Name.Name, template);
        status["currentRevision"] = NameOf(held.Name.Name, old);
    }

    static string NameOf(string workload, ulong template) => $"{workload}-{Revisions.HashOf(template)}";
}
