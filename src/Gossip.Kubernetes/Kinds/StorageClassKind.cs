using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using k8s.Models;
using Classes = Gossip.Core.Kinds.StorageClassKind;

namespace Gossip.Kubernetes.Kinds;

/// <summary>StorageClasses: how volumes are made.</summary>
[method: SetsRequiredMembers]
sealed class StorageClassKind() : StoredKind(typeof(V1StorageClass), "sc", namespaced: false)
{
    public static readonly StorageClassKind Instance = new();

    public override string CaveatOf(JsonObject root, ClusterView cluster) =>
        root["provisioner"].AsText() is not (Classes.LocalProvisioner or Classes.ReplicatedProvisioner or Classes.NoProvisioner)
            and var provisioner
            ? $"the provisioner {provisioner} is not supported: a claim waits for a PersistentVolume of its class. "
            + $"To have volumes created, use {Classes.LocalProvisioner} or {Classes.ReplicatedProvisioner}"
            : "";

    public override IReadOnlyList<Column> Columns { get; } =
    [
        Column.OfName,
        Column.At("Provisioner", "provisioner"),
        Column.At("ReclaimPolicy", "reclaimPolicy", "Delete"),
        Column.At("VolumeBindingMode", "volumeBindingMode", "Immediate"),
        new("AllowVolumeExpansion", (one, _) => one["allowVolumeExpansion"]?.DeepClone() ?? false, Type: "boolean"),
        Column.OfAge,
    ];

    public override Entry? Find(ObjectName name, ClusterIndex cluster) => base.Find(name, cluster) ?? Search(name, cluster);

    /// <summary>Every cluster has the classes <c>local</c> and <c>replicated</c>. An object of such a name takes its place.</summary>
    protected override IEnumerable<Entry> ListWith(ClusterIndex cluster, IEnumerable<Entry> stored) => stored.Concat(
        from name in (ObjectName[])[Name("", Classes.Local), Name("", Classes.Replicated)]
        where cluster.Find(name) is null
        select new Entry(name, () => ShowBuiltIn(name, cluster)));

    public override IEnumerable<ObjectName>? Changed(ClusterChange change) => change.Touches(Kind) ? null : [];

    public override bool TakesSettings => true;

    JsonObject ShowBuiltIn(ObjectName name, ClusterIndex cluster)
    {
        var isLocal = name.Name == Classes.Local;
        var root = ShownObject.Of(this, name, StableHash.GuidText(StableHash.Of(Kind), isLocal ? 0UL : 1UL), 1);
        if (isLocal && ClaimStorage.DefaultClass(cluster.View) is null)
            root["metadata"]!["annotations"] = new JsonObject { [Classes.DefaultAnnotation] = "true" };
        root["provisioner"] = isLocal ? Classes.LocalProvisioner : Classes.ReplicatedProvisioner;
        (root["volumeBindingMode"], root["allowVolumeExpansion"]) = ("WaitForFirstConsumer", true);
        return root;
    }
}
