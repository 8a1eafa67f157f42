using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Claims;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Manifests.Rules;
using k8s.Models;

namespace Gossip.Kubernetes.Kinds;

/// <summary>PersistentVolumes: those that somebody made for claims that fit them, and the local volumes of other claims.</summary>
[method: SetsRequiredMembers]
sealed class PersistentVolumeKind() : StoredKind(typeof(V1PersistentVolume), "pv", namespaced: false)
{
    const string ClaimKind = Core.Kinds.PersistentVolumeClaimKind.Kind;

    public static readonly PersistentVolumeKind Instance = new();

    public override IReadOnlyList<ManifestRule> Rules { get; } = [new SpecPresentRule(), new PersistentVolumeRule()];

    /// <summary>A claim that comes first may get a folder of its node instead.</summary>
    public override StatusRole StatusIs => StatusRole.Computed;

    public override IReadOnlyList<Column> Columns { get; } =
    [
        Column.OfName,
        Column.At("Capacity", "spec.capacity.storage"),
        new("Access Modes", (volume, _) => Cells.AccessModes(volume.Below("spec", "accessModes"))),
        Column.At("Reclaim Policy", "spec.persistentVolumeReclaimPolicy", "Retain"),
        new("Status", (volume, _) => Cells.PhaseOrTerminating(volume)),
        new("Claim", (volume, _) => ClaimOf(volume)),
        Column.At("StorageClass", "spec.storageClassName", ""),
        Column.OfAge,
        new("Node", (volume, _) => Annotation(volume, ReleasedVolume.NodeAnnotation), Wide: true),
        new("Path", (volume, _) => Annotation(volume, ReleasedVolume.PathAnnotation), Wide: true),
    ];

    protected override IEnumerable<Entry> ListWith(ClusterIndex cluster, IEnumerable<Entry> stored) =>
        stored.Concat(cluster.ObjectsOf(ClaimKind).Where(LocalVolumes.HasOne).Select(claim => EntryOfLocal(claim, cluster)));

    public override Entry? Find(ObjectName name, ClusterIndex cluster) =>
        base.Find(name, cluster) ?? (LocalVolumes.ClaimOf(name.Name, cluster) is { } claim ? EntryOfLocal(claim, cluster) : null);

    public override IEnumerable<ObjectName>? Changed(ClusterChange change) => change.Names(Kind)
        .Concat(change.Objects(ClaimKind).Select(claim => Name("", LocalVolumes.NameOf(claim))))
        .Concat(change.Touches(ClaimKind) ? change.After.ObjectsOf(Kind).Select(held => held.Name) : []);

    public override string WhyNotWritten(string name, JsonObject shown) =>
        $"persistentvolume {name} is the local volume of claim {shown.Below("spec", "claimRef", "name").AsText()}: change or delete "
        + "that claim. Deleting it removes its files, unless they are retained. "
        + "The reclaim policy comes from the claim's class, and is fixed at binding";

    static string Annotation(JsonObject volume, string key) => volume.Below("metadata", "annotations", key).AsText();

    static string ClaimOf(JsonObject volume) =>
        Annotation(volume, ReleasedVolume.ClaimAnnotation) is { Length: > 0 } former ? former
        : volume.Below("spec", "claimRef") is { } of ? $"{of.Below("namespace").AsText()}/{of.Below("name").AsText()}"
        : "";

    Entry EntryOfLocal(ObjectView claim, ClusterIndex cluster)
    {
        var name = Name("", LocalVolumes.NameOf(claim));
        var uid = StableHash.GuidText(StableHash.Of(name.Name), StableHash.Of(Kind));
        return new Entry(name, () => LocalVolumes.Show(ShownObject.Of(this, name, uid, claim.Version), claim, cluster));
    }

    /// <summary>Its phase follows from its claim.</summary>
    protected override ulong? StampOf(ObjectView held, ClusterIndex cluster) => null;

    protected override JsonObject Show(ObjectView held, ClusterIndex cluster)
    {
        var root = base.Show(held, cluster);
        var claim = root.Below("spec", "claimRef", "uid").AsText();
        var bound = BoundClaim(root, cluster);
        if (bound is not null) root["spec"]!["claimRef"]!["uid"] = bound.ShownUid;
        root["status"] = new JsonObject { ["phase"] = claim.Length == 0 ? "Available" : bound is null ? "Released" : "Bound" };
        return root;
    }

    /// <summary>The claim's uid is stored unscrambled, so that the binding holds after a rollback.</summary>
    public override bool TakeOutShown(JsonObject root, ClusterIndex cluster)
    {
        if (BoundClaim(root, cluster) is not { IsSinceV6: true } bound) return false;
        root["spec"]!["claimRef"]!["uid"] = bound.Uid.ToString();
        return true;
    }

    static ObjectView? BoundClaim(JsonObject volume, ClusterIndex cluster) =>
        Uid.TryParse(volume.Below("spec", "claimRef", "uid").AsText()) is { } uid ? cluster.Object(uid) : null;
}
