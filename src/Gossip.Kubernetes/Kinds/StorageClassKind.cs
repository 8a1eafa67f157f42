using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Kinds.Showing;
using k8s.Models;

namespace Gossip.Kubernetes.Kinds;

/// <summary>StorageClasses: how volumes are made.</summary>
[method: SetsRequiredMembers]
sealed class StorageClassKind() : StoredKind(typeof(V1StorageClass), "sc", namespaced: false)
{
    public static readonly StorageClassKind Instance = new();

    public override string Caveat =>
        "a claim gets a PersistentVolume of its class, or where there is none a directory on the node that first runs a pod with it";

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
        cluster.Find(Local) is null ? base.List(cluster).Append(new Entry(Local, ShowLocal)) : base.List(cluster);

    public override bool TakesSettings => true;

    ObjectName Local => Name("", Core.Kinds.StorageClassKind.Local);

    JsonObject ShowLocal()
    {
        var root = ShownObject.Of(this, Local, StableHash.GuidText(StableHash.Of(Kind), 0), 1);
        root["metadata"]!["annotations"] = new JsonObject { ["storageclass.kubernetes.io/is-default-class"] = "true" };
        (root["provisioner"], root["volumeBindingMode"], root["allowVolumeExpansion"]) = ("gossip.dev/local", "WaitForFirstConsumer", true);
        return root;
    }
}
