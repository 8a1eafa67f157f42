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
        root["provisioner"].AsText() is not (Classes.LocalProvisioner or Classes.NoProvisioner) and var provisioner
            ? $"the provisioner {provisioner} is not supported: a claim gets a PersistentVolume of its class, or where there is none a "
            + "local volume on the node that first runs a pod with it"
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

    /// <summary>Every cluster has the class <c>local</c>. An object of that name takes its place.</summary>
    public override IEnumerable<Entry> List(ClusterIndex cluster) =>
        cluster.Find(Local) is null ? base.List(cluster).Append(new Entry(Local, () => ShowLocal(cluster))) : base.List(cluster);

    public override IEnumerable<ObjectName>? Changed(ClusterChange change) => change.Touches(Kind) ? null : [];

    public override bool TakesSettings => true;

    ObjectName Local => Name("", Classes.Local);

    JsonObject ShowLocal(ClusterIndex cluster)
    {
        var root = ShownObject.Of(this, Local, StableHash.GuidText(StableHash.Of(Kind), 0), 1);
        if (ClaimStorage.DefaultClass(cluster.View) is null)
            root["metadata"]!["annotations"] = new JsonObject { [Classes.DefaultAnnotation] = "true" };
        root["provisioner"] = Classes.LocalProvisioner;
        (root["volumeBindingMode"], root["allowVolumeExpansion"]) = ("WaitForFirstConsumer", true);
        return root;
    }
}
