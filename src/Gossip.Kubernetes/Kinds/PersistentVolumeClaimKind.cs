using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.Survival;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Claims;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Manifests.Rules;
using k8s.Models;

namespace Gossip.Kubernetes.Kinds;

/// <summary>
/// PersistentVolumeClaims: each has a PersistentVolume that somebody made, or a folder on the node that first ran a pod with it.
/// </summary>
sealed class PersistentVolumeClaimKind : ServedKind
{
    public static readonly PersistentVolumeClaimKind Instance = new()
    {
        Kind = "PersistentVolumeClaim",
        Plural = "persistentvolumeclaims",
        Singular = "persistentvolumeclaim",
        ShortName = "pvc",
        Model = typeof(V1PersistentVolumeClaim),
    };

    public override IReadOnlyList<ManifestRule> Rules { get; } = [new SpecPresentRule()];

    public override IReadOnlyList<Column> Columns { get; } =
    [
        Column.OfName,
        new("Status", (claim, _) => Cells.PhaseOrTerminating(claim) + ClaimConditions.Troubles(claim)),
        Column.At("Volume", "spec.volumeName", ""),
        Column.At("Capacity", "status.capacity.storage", ""),
        new("Access Modes", (claim, _) => Cells.AccessModes(claim.Below("status", "accessModes"))),
        Column.At("StorageClass", "spec.storageClassName", ""),
        Column.OfAge,
        new("Used", (claim, _) => ClaimConditions.Used(claim), Wide: true),
        new("Survives Node Loss", (claim, _) => ClaimConditions.Survival(claim), Wide: true),
    ];

    public override string CaveatOf(JsonObject root, ClusterView cluster)
    {
        var fields = ManifestMapper.ToFields(root, this);
        var name = Name(root.Below("metadata", "namespace").AsText(), root.Below("metadata", "name").AsText());
        var storage = new ClaimStorage(name, path => ObjectRules.Json(fields, path), cluster);
        var isRestoredBound = NodeOf(root).Length > 0 && storage.WhyUnusable is not null;
        return isRestoredBound ? storage.WhySubstitute ?? "" : storage.Warning;
    }

    public override IEnumerable<ForbiddenChange> ForbiddenChanges(JsonObject present, JsonObject wanted)
    {
        // As in Kubernetes, a request that the volume has not grown to can be taken back.
        var shown = Encoding.UTF8.GetBytes(present.Below("status", "capacity")?.ToJsonString() ?? "{}");
        var capacity = VolumeSpec.ReadStorage(JsonTexts.TryParse(shown) ?? default);
        if (NodeOf(present).Length > 0 && SizeOf(wanted) < SizeOf(present) && (capacity <= 0 || SizeOf(wanted) < capacity))
            yield return new ForbiddenChange("spec.resources.requests.storage", FaultReason.Forbidden, "a bound claim can only grow");
    }

    /// <summary>A bound claim cannot wait for its class, as a new one does.</summary>
    public override IEnumerable<ForbiddenChange> UnsupportedChanges(JsonObject? present, JsonObject wanted, ClusterIndex cluster)
    {
        if (present is null || NodeOf(present).Length == 0) yield break;
        var fields = ManifestMapper.ToFields(wanted, this);
        var storage = new ClaimStorage(Name("", ""), path => ObjectRules.Json(fields, path), cluster.View);
        var name = wanted.Below("spec", "storageClassName").AsText();
        var changesClass = name.Length > 0 && name != present.Below("spec", "storageClassName").AsText();
        if (changesClass && storage.WhyUnusable is { } unusable)
            yield return new ForbiddenChange("spec.storageClassName", FaultReason.Forbidden, unusable);
        var expands = cluster.Find(StorageClassKind.Instance.Name("", storage.Terms.Class ?? ""))?["allowVolumeExpansion"];
        if (SizeOf(wanted) > SizeOf(present) && expands is { } flag && flag.Span.SequenceEqual("false"u8))
            yield return new ForbiddenChange(
                "spec.resources.requests.storage", FaultReason.Forbidden, "cannot grow: its StorageClass has allowVolumeExpansion: false");
    }

    public override IEnumerable<string> ChangeWarnings(JsonObject present, JsonObject wanted, ClusterView cluster)
    {
        if (NodeOf(present).Length == 0) yield break;
        var fields = ManifestMapper.ToFields(wanted, this);
        var asks = new ClaimStorage(Name("", ""), path => ObjectRules.Json(fields, path), cluster).AsksForReplication;
        var isReplicated = present.Below("metadata", "annotations", ClaimBinding.ReplicatedAnnotation).AsText() == "true";
        var changesClass = present.Below("spec", "storageClassName").AsText() != wanted.Below("spec", "storageClassName").AsText();
        if (changesClass && asks != isReplicated)
            yield return asks ? "the volume becomes replicated, and its pods restart for that"
                : "the volume stays replicated. For a local one, copy its files to a new claim";
        else if (SizeOf(wanted) > SizeOf(present))
            yield return isReplicated ? "the volume's pods restart while it grows"
                : "the volume is resized when it is next mounted: restart its pods";
    }

    /// <summary>Two annotations say where its files are. A document that leaves them out or changes them must not lose the files.</summary>
    public override bool TakeOutShown(JsonObject root, ClusterIndex cluster)
    {
        var metadata = root["metadata"]!;
        var held = cluster.Find(Name(metadata["namespace"].AsText(), metadata["name"].AsText()));
        var isChanged = root["spec"] is JsonObject spec && TakeOutStorage(spec, root, held, cluster);
        if (held is null || ManifestMapper.ToJson(held) is var present && NodeOf(present).Length == 0) return isChanged;
        if (metadata["annotations"] is not JsonObject annotations) metadata["annotations"] = annotations = [];
        foreach (var key in (string[])[ClaimBinding.NodeAnnotation, ClaimBinding.ReclaimAnnotation, ClaimBinding.ReplicatedAnnotation])
            if (present.Below("metadata", "annotations", key) is { } value) annotations[key] = value.DeepClone();
            else annotations.Remove(key);
        return true;
    }

    /// <summary>A restored claim has a new uid, so it must not keep the name of the old one's local volume either.</summary>
    static bool TakeOutStorage(JsonObject spec, JsonObject root, ObjectView? held, ClusterIndex cluster)
    {
        var volume = spec["volumeName"].AsText();
        var isLocal = volume.StartsWith(LocalVolumes.Prefix, StringComparison.Ordinal) && NodeOf(root).Length > 0
            && cluster.Find(PersistentVolumeKind.Instance.Name("", volume)) is null;
        var isDefault = held is not null && held["spec.storageClassName"] is null
            && spec["storageClassName"].AsText() == ClassOf(held, cluster);
        return (isLocal && spec.Remove("volumeName")) | (isDefault && spec.Remove("storageClassName"));
    }

    /// <summary>Of a claim that names none; null if it is for a volume without a class.</summary>
    static string? ClassOf(ObjectView held, ClusterIndex cluster) =>
        LocalVolumes.HasOne(held) ? Core.Kinds.StorageClassKind.Local : ClassOf(StorageOf(held, cluster));

    /// <summary>The same of a claim that is not stored yet.</summary>
    public string? ClassOf(JsonObject claim, ObjectName name, ClusterIndex cluster)
    {
        var fields = ManifestMapper.ToFields(claim, this);
        return ClassOf(new ClaimStorage(name, path => ObjectRules.Json(fields, path), cluster.View));
    }

    static string? ClassOf(ClaimStorage storage) =>
        storage.Terms.Class ?? (storage.IsForVolumes ? null : Core.Kinds.StorageClassKind.Local);

    static ClaimStorage StorageOf(ObjectView held, ClusterIndex cluster) => new(held.Name, path => held[path] ?? default, cluster.View);

    long SizeOf(JsonObject claim)
    {
        var fields = ManifestMapper.ToFields(claim, this);
        return ClaimTerms.Read(path => ObjectRules.Json(fields, path)).Storage;
    }

    public override IEnumerable<ObjectName>? Changed(ClusterChange change) =>
        change.MovesNodes || change.Touches(Core.Kinds.DeletedNodeKind.Kind) || change.Before.View.Voters != change.After.View.Voters
        || change.Touches(PersistentVolumeKind.Instance.Kind, StorageClassKind.Instance.Kind, NodeKind.Instance.Kind)
            ? null
            : change.Names(Kind).Union(WithNewSurvival(change));

    /// <summary>Any pod can take the capacity or the port that a replicated volume's pods would need after a failover.</summary>
    IEnumerable<ObjectName> WithNewSurvival(ClusterChange change) =>
        change.Pods.Any() || change.ChangesCapacity || change.Touches(Core.Kinds.ImageKinds.Manifest, Core.Kinds.ImageKinds.Tag)
        || change.Touches(Kind)
            ? change.After.View.ObjectIndex.OfKind(Kind).Where(held => held.LocalVolume is { IsReplicated: true }).Select(held => held.Name)
            : [];

    /// <summary>Its status follows from volumes and nodes.</summary>
    protected override ulong? StampOf(ObjectView held, ClusterIndex cluster) => null;

    protected override JsonObject Show(ObjectView held, ClusterIndex cluster)
    {
        var root = base.Show(held, cluster);
        var node = NodeOf(root);
        var volume = held.Volume.Length == 0 ? null : cluster.Find(PersistentVolumeKind.Instance.Name("", held.Volume)) is { } found
            ? ManifestMapper.ToJson(found)["spec"] as JsonObject : null;
        var phase = held.Volume.Length == 0 ? node.Length > 0 ? "Bound" : "Pending"
            : Uid.TryParse(volume.Below("claimRef", "uid").AsText()) == held.Uid ? "Bound" : "Lost";
        if (WhyFilesAreLost(held, node, cluster) is not null) phase = "Lost";
        var status = new JsonObject { ["phase"] = phase };
        var report = ClaimReport.Of(held, cluster.NodeStates);
        if (root["spec"] is JsonObject spec)
        {
            if (held.Volume.Length + node.Length > 0) spec["volumeName"] = held.Volume.Length > 0 ? held.Volume : LocalVolumes.NameOf(held);
            if (spec["storageClassName"] is null && ClassOf(held, cluster) is { } given) spec["storageClassName"] = given;
            if (phase == "Bound")
            {
                status["accessModes"] = (volume ?? spec)["accessModes"]?.DeepClone();
                status["capacity"] = (volume?["capacity"] ?? spec.Below("resources", "requests"))?.DeepClone();
                if (report.Size < report.Requested) status["capacity"] = new JsonObject { ["storage"] = ClaimReport.Amount(report.Size) };
            }
        }
        if (Trouble(held, node, phase, report, cluster) is var (reason, why)) status["conditions"] = new JsonArray(new JsonObject
        {
            ["type"] = "Usable",
            ["status"] = "False",
            ["reason"] = reason,
            ["message"] = why,
            ["lastTransitionTime"] = phase == "Pending" ? ShownTime.Of(held.CreatedAt.UnixMilliseconds) : null,
        });
        else if (LocalVolumes.HasOne(held) && StorageOf(held, cluster).WhySubstitute is { } less)
            status["conditions"] = new JsonArray(new JsonObject
            {
                ["type"] = "AsRequested",
                ["status"] = "False",
                ["reason"] = "LocalVolume",
                ["message"] = less,
                ["lastTransitionTime"] = ShownTime.Of(held.CreatedAt.UnixMilliseconds),
            });
        var replicated = ReplicaCondition.Of(held, StorageOf(held, cluster), report);
        foreach (var condition in ClaimConditions.Of(held, report, cluster).Append(replicated).OfType<JsonNode>())
            (status["conditions"] ??= new JsonArray()).AsArray().Add(condition);
        root["status"] = status;
        return root;
    }

    /// <summary>What keeps pods with it from running, and what would help; null for nothing.</summary>
    static (string Reason, string Why)? Trouble(ObjectView held, string node, string phase, ClaimReport report, ClusterIndex cluster)
    {
        if (WhyFilesAreLost(held, node, cluster) is { } lost) return (PodReasons.VolumeLost, lost);
        if (phase == "Lost")
            return ("VolumeLost", $"PersistentVolume {held.Volume} is gone, or bound to another claim: delete and recreate this claim");
        if (held.LocalVolume is { IsReplicated: true } replicated && !NodeKind.IsRunning(node, cluster))
            return ("NodeLost", ReplicaCondition.WithoutOwner(replicated, report));
        if (node.Length > 0)
            return cluster.View.Nodes.Any(one => one.Member.Name == node && one.Member.IsLive) ? null : (
                "NodeLost", $"its files are on node {node}, which is down: its pods start when that node is back");
        if (phase != "Pending") return null;
        var storage = StorageOf(held, cluster);
        return storage.IsForVolumes
            ? ("FailedBinding", storage.WhyNoVolume)
            : storage.WhyNoReplication is { } unable ? ("ProvisioningFailed", unable)
            : ("WaitForFirstConsumer", storage.WhySubstitute ?? "the volume is created on the node that first runs a pod with this claim");
    }

    static string? WhyFilesAreLost(ObjectView held, string node, ClusterIndex cluster) =>
        held.LocalVolume is { IsReplicated: true } ? null
        : node.Length > 0 && cluster.Find(Core.Kinds.DeletedNodeKind.NameOf(node)) is not null && !NodeKind.IsRunning(node, cluster)
            ? $"its files are on node {node}, which was deleted. Start that node again, or delete and recreate this claim to start with "
                + "an empty volume"
            : held.WhyLost;

    static string NodeOf(JsonObject claim) => claim.Below("metadata", "annotations", ClaimBinding.NodeAnnotation).AsText();
}
