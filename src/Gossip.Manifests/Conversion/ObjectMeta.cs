using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats;

/// <summary>The labels and annotations by which converted objects are managed.</summary>
static class ObjectMeta
{
    public const string DefaultNamespace = "default";

    /// <summary>Label: the namespace of the inventory that may remove the object.</summary>
    public const string InventoryNamespace = "gossip.dev/inventory-namespace";

    /// <summary>Label: the application's name, for selectors. Shared objects have none.</summary>
    public const string ApplicationName = "gossip.dev/application";

    /// <summary>Annotation: a hash of the object as it was converted.</summary>
    public const string Checksum = Core.Kinds.JobKind.ChecksumKey;

    /// <summary>Annotation, <c>true</c>: the object is removed only together with volumes. A claim needs no annotation.</summary>
    public const string Keep = "gossip.dev/keep";

    /// <summary>Of a claim that stands for a bind mount, which <c>docker compose down --volumes</c> does not touch either.</summary>
    public const string BindMount = "gossip.dev/bind-mount";

    /// <summary>On an empty claim that keeps pods with the files of their node. Moving it alone would start them without those.</summary>
    public const string NodePath = Core.Tables.Claims.ClaimFiles.NodePathKey;

    /// <summary>On a unit's claim: the paths of the node that it stands for, for messages.</summary>
    public const string DataPaths = "gossip.dev/data-paths";

    /// <summary>Annotation, <c>true</c>: several applications may have the object. It is removed with the last one.</summary>
    public const string Shared = "gossip.dev/shared";

    /// <summary>Annotation of a Secret: keys, separated by commas, that get a random value once.</summary>
    public const string Generate = "gossip.dev/generate";

    public static bool IsClusterScoped(string kind) => kind is "Namespace" or "Node" or "PersistentVolume" or "StorageClass"
        or "PriorityClass" or "IngressClass" or "RuntimeClass" or "ClusterRole" or "ClusterRoleBinding" or "CustomResourceDefinition"
        or "APIService" or "CertificateSigningRequest" or "CSIDriver" or "CSINode" or "FlowSchema" or "MutatingWebhookConfiguration"
        or "PriorityLevelConfiguration" or "ValidatingAdmissionPolicy" or "ValidatingAdmissionPolicyBinding"
        or "ValidatingWebhookConfiguration" or "VolumeAttachment";

    public static JsonObject New(string apiVersion, string kind, string name) =>
        new() { ["apiVersion"] = apiVersion, ["kind"] = kind, ["metadata"] = new JsonObject { ["name"] = name } };

    public static string Label(this JsonObject root, string key) => root.Below("metadata", "labels", key).AsText();

    public static string Annotation(this JsonObject root, string key) => root.Below("metadata", "annotations", key).AsText();

    public static JsonObject WithLabel(this JsonObject root, string key, string value) => With(root, "labels", key, value);

    public static JsonObject WithAnnotation(this JsonObject root, string key, string value) => With(root, "annotations", key, value);

    /// <summary>Sixteen hex digits. In an annotation of a pod template, it replaces the pods when a ConfigMap changes.</summary>
    public static string HashOf(JsonNode? content) => Convert.ToHexStringLower(SHA256.HashData(JsonBytes.Plain(content)).AsSpan(0, 8));

    /// <summary>Metadata of the wrong type stays, so that the validation reports it.</summary>
    static JsonObject With(JsonObject root, string part, string key, string value)
    {
        if ((root["metadata"] ??= new JsonObject()) is JsonObject metadata && (metadata[part] ??= new JsonObject()) is JsonObject pairs)
            pairs[key] = value;
        return root;
    }
}
