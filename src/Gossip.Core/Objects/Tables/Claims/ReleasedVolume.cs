using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;

namespace Gossip.Core.Tables.Claims;

/// <summary>The PersistentVolume, in phase Released, that lists the kept files of a deleted claim.</summary>
static class ReleasedVolume
{
    public const string NodeAnnotation = "gossip.dev/node", ClaimAnnotation = "gossip.dev/former-claim", PathAnnotation = "gossip.dev/path";

    /// <summary>Of a claim, <c>true</c>: its files are released when it is deleted, like Docker's anonymous volumes.</summary>
    public const string AnonymousAnnotation = "gossip.dev/anonymous";

    /// <summary>Keeps a deleted volume listed until its node has removed the files.</summary>
    public const string Finalizer = "gossip.dev/volume-files";

    /// <summary>After a binding conflict, two nodes have files of one claim, so the name includes the node.</summary>
    public static ObjectName NameOf(Uid claim, NodeId node) =>
        new(PersistentVolumeKind.Kind, "", string.Create(CultureInfo.InvariantCulture, $"pvc-{claim}-{node.Value:x16}"));

    /// <summary>The path of its files, as <c>NAMESPACE/DIRECTORY</c>; null unless it is a released volume of that node.</summary>
    public static string? PathOn(NodeId node, CatalogObject volume) =>
        JsonTexts.TryParse(volume.Json(Fields.Annotations)) is { } annotations
        && JsonTexts.Text(annotations, PathAnnotation)?.Split('/', 2) is [LocalClaims.Folder, var path]
        && LocalClaims.OwnerOf(path) is { } claim && volume.Name == NameOf(claim, node)
            ? path
            : null;

    /// <remarks>
    /// It has no storage class, and its claimRef has no name. With either, every release would make a new claim of that class or name wait
    /// for this volume instead of creating a local one.
    /// </remarks>
    public static (string Field, ReadOnlyMemory<byte> Value)[] Cells(Uid claim, string node, string path, long bytes)
    {
        var location = $"{LocalClaims.Folder}/{path}";
        var annotations = new JsonObject
        {
            [ClaimAnnotation] = path[..path.LastIndexOf('_')],
            [NodeAnnotation] = node,
            [PathAnnotation] = location,
            ["pv.kubernetes.io/provisioned-by"] = StorageClassKind.LocalProvisioner,
        };
        return
        [
            (Fields.Birth, new ObjectBirth(NameOf(claim, NodeId.Of(node)), "v1").ToBytes()),
            (Fields.Annotations, Json(annotations)),
            (Fields.Finalizers, Json(new JsonArray((JsonNode)Finalizer))),
            ("spec.accessModes", Json(new JsonArray((JsonNode)"ReadWriteOnce"))),
            ("spec.capacity", Json(new JsonObject { ["storage"] = bytes.ToString(CultureInfo.InvariantCulture) })),
            ("spec.claimRef", Json(new JsonObject { ["kind"] = PersistentVolumeClaimKind.Kind, ["uid"] = claim.ToString() })),
            ("spec.csi", Json(new JsonObject { ["driver"] = "local.gossip.dev", ["volumeHandle"] = location })),
            ("spec.persistentVolumeReclaimPolicy", Json("Retain")),
        ];
    }

    static byte[] Json(JsonNode value) => Encoding.UTF8.GetBytes(value.ToJsonString());
}
