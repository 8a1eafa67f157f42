using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Survival;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Claims;
using Gossip.Core.View;
using Gossip.Kubernetes.Manifests;
using Classes = Gossip.Core.Kinds.StorageClassKind;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <summary>A claim that is bound to a node's disk has no PersistentVolume object. Clients expect one, so one is shown.</summary>
static class LocalVolumes
{
    public const string Prefix = "pvc-", ProvisionedBy = "pv.kubernetes.io/provisioned-by";

    public static string NameOf(ObjectView claim) => Prefix + claim.ShownUid;

    public static bool HasOne(ObjectView claim) =>
        claim is { Name.Kind: Core.Kinds.PersistentVolumeClaimKind.Kind, NameConflict: false, Volume: "" }
        && Annotation(claim, ClaimBinding.NodeAnnotation).Length > 0;

    /// <summary>Null if no claim has a local volume of that name.</summary>
    public static ObjectView? ClaimOf(string volume, ClusterIndex cluster) =>
        volume.StartsWith(Prefix, StringComparison.Ordinal) && Uid.TryParse(volume[Prefix.Length..]) is { } uid
        && cluster.Object(uid) is { } claim && HasOne(claim) && NameOf(claim) == volume ? claim : null;

    /// <param name="root">The volume's kind and name.</param>
    public static JsonObject Show(JsonObject root, ObjectView claim, ClusterIndex cluster)
    {
        var asked = ManifestMapper.ToJson(claim)["spec"];
        var reclaim = Annotation(claim, ClaimBinding.ReclaimAnnotation) == "Delete" ? "Delete" : "Retain";
        var size = claim.Usage is { } usage && usage.Size < claim.LocalVolume?.Size
            ? ClaimReport.Amount(usage.Size)
            : asked.Below("resources", "requests", "storage")?.DeepClone() ?? "0";
        root["metadata"]!["creationTimestamp"] = ShownTime.Of(claim.CreatedAt.UnixMilliseconds);
        root["metadata"]!["annotations"] = new JsonObject { [ProvisionedBy] = Classes.LocalProvisioner };
        root["spec"] = new JsonObject
        {
            ["capacity"] = new JsonObject { ["storage"] = size },
            ["accessModes"] = asked.Below("accessModes")?.DeepClone() ?? new JsonArray((JsonNode)"ReadWriteOnce"),
            ["claimRef"] = new JsonObject
            {
                ["apiVersion"] = "v1",
                ["kind"] = claim.Name.Kind,
                ["namespace"] = claim.Name.Namespace,
                ["name"] = claim.Name.Name,
                ["uid"] = claim.ShownUid,
            },
            // Not `local`, which needs an absolute path: only its own node knows where the data directory is.
            ["csi"] = new JsonObject
            {
                ["driver"] = "local.gossip.dev",
                ["volumeHandle"] = $"{LocalClaims.Folder}/{claim.LocalVolume?.Path ?? LocalClaims.PathOf(claim.Name, claim.Uid, reclaim)}",
            },
            ["nodeAffinity"] = OnlyOn(Annotation(claim, ClaimBinding.NodeAnnotation)),
            ["persistentVolumeReclaimPolicy"] = reclaim,
            ["storageClassName"] = asked.Below("storageClassName")?.DeepClone() ?? Classes.Local,
            ["volumeMode"] = "Filesystem",
        };
        root["status"] = new JsonObject { ["phase"] = "Bound" };
        return root;
    }

    static JsonObject OnlyOn(string node)
    {
        var values = new JsonArray((JsonNode)node);
        var expression = new JsonObject { ["key"] = NodeBook.HostnameLabel, ["operator"] = "In", ["values"] = values };
        var term = new JsonObject { ["matchExpressions"] = new JsonArray(expression) };
        return new JsonObject { ["required"] = new JsonObject { ["nodeSelectorTerms"] = new JsonArray(term) } };
    }

    static string Annotation(ObjectView claim, string key) =>
        JsonTexts.Text(JsonTexts.TryParse(claim[Fields.Annotations] ?? default) ?? default, key) ?? "";
}
