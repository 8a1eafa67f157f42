using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Manifests.Rules;
using k8s.Models;

namespace Gossip.Kubernetes.Kinds;

/// <summary>PersistentVolumes: volumes that somebody made by hand, for claims that fit them.</summary>
[method: SetsRequiredMembers]
sealed class PersistentVolumeKind() : StoredKind(typeof(V1PersistentVolume), "pv", namespaced: false)
{
    public static readonly PersistentVolumeKind Instance = new();

    public override IReadOnlyList<ManifestRule> Rules { get; } = [new SpecPresentRule(), new PersistentVolumeRule()];

    /// <summary>A claim that comes first may get a folder of its node instead.</summary>
    public override bool IsAppliedFirst => true;

    public override StatusRole StatusIs => StatusRole.Computed;

    public override IReadOnlyList<Column> Columns { get; } =
    [
        Column.OfName,
        Column.At("Capacity", "spec.capacity.storage"),
        new("Access Modes", (volume, _) => Cells.AccessModes(volume.Below("spec", "accessModes"))),
        Column.At("Reclaim Policy", "spec.persistentVolumeReclaimPolicy", "Retain"),
        Column.At("Status", "status.phase", "Available"),
        new("Claim", (volume, _) => volume.Below("spec", "claimRef") is { } of
            ? $"{of.Below("namespace").AsText()}/{of.Below("name").AsText()}" : ""),
        Column.At("StorageClass", "spec.storageClassName", ""),
        Column.OfAge,
    ];

    public override IEnumerable<ObjectName>? Changed(ClusterChange change) => change.Names(Kind).Concat(
        change.Touches(PersistentVolumeClaimKind.Instance.Kind) ? change.After.ObjectsOf(Kind).Select(held => held.Name) : []);

    /// <summary>Its phase follows from its claim.</summary>
    protected override ulong? StampOf(ObjectView held, ClusterIndex cluster) => null;

    protected override JsonObject Show(ObjectView held, ClusterIndex cluster)
    {
        var root = base.Show(held, cluster);
        var claim = root.Below("spec", "claimRef", "uid").AsText();
        var phase = claim.Length == 0 ? "Available"
            : Uid.TryParse(claim) is { } uid && cluster.Object(uid) is { Deleting: false } ? "Bound" : "Released";
        root["status"] = new JsonObject { ["phase"] = phase };
        return root;
    }
}
