using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Security;

namespace Gossip.Kubernetes.Webhooks;

enum Operation : byte { Create, Update, Delete, Connect }

/// <summary>What admission webhooks and policies decide on.</summary>
/// <param name="Subresource">Empty for the object itself.</param>
sealed record AdmissionRequest(ClusterIndex Cluster, Operation Operation, ServedKind Kind, ObjectName Name, string Subresource = "")
{
    /// <summary>Null for a deletion. A subresource may have another kind, such as Scale.</summary>
    public JsonObject? Object { get; init; }

    public JsonObject? OldObject { get; init; }

    public bool DryRun { get; init; }

    /// <summary>Shared by all that one write is checked for.</summary>
    public WriteDeadline Deadline { get; init; } = new();

    public string Verb => Operation.ToString().ToUpperInvariant();

    /// <summary>Null for a cluster-scoped object, to which no namespace selector applies. A Namespace has its own.</summary>
    public Labels? NamespaceLabels()
    {
        if (!Kind.Namespaced && Kind is not NamespaceKind) return null;
        var name = Kind.Namespaced ? Name.Namespace : Name.Name;
        var shown = Kind is NamespaceKind && Subresource.Length == 0 && Object is not null
            ? Object
            : NamespaceKind.Instance.Find(NamespaceKind.Instance.Name("", name), Cluster)?.Render();
        return LabelsOf(shown).With(Labels.Of(("kubernetes.io/metadata.name", name)));
    }

    /// <summary>Its kind, and then the other versions of that.</summary>
    public Lazy<ServedKind[]> Versions(ClusterAccess node) =>
        new(() => [Kind, .. node.KindsOf(Cluster).All.Where(kind => kind.IsVersionOf(Kind))]);

    public async Task<AdmissionRequest> ConvertAsync(ServedKind to, ClusterAccess node, CancellationToken ct) => this with
    {
        Kind = to,
        Object = Object is { } sent ? await node.Conversions.ConvertAsync(sent, Kind, to, ct) : null,
        OldObject = OldObject is { } old ? await node.Conversions.ConvertAsync(old, Kind, to, ct) : null,
    };

    public static Labels LabelsOf(JsonObject? root) => Labels.Of(root.Below("metadata", "labels").AsTexts());

    /// <summary>The <c>request</c> of an AdmissionReview.</summary>
    /// <param name="original">What the client sent, of which this may be a conversion to the version that the webhook asked for.</param>
    public JsonObject ToJson(AdmissionRequest original, Caller caller)
    {
        var json = new JsonObject
        {
            ["kind"] = KindJson(),
            ["resource"] = ResourceJson(),
            ["requestKind"] = original.KindJson(),
            ["requestResource"] = original.ResourceJson(),
            ["operation"] = Verb,
            ["userInfo"] = caller.ToUserInfo(),
            ["object"] = Object?.DeepClone(),
            ["oldObject"] = OldObject?.DeepClone(),
            ["dryRun"] = DryRun,
            ["options"] = Operation == Operation.Connect
                ? null
                : new JsonObject { ["kind"] = $"{Operation}Options", ["apiVersion"] = "meta.k8s.io/v1" },
        };
        if (Name.Name.Length > 0) json["name"] = Name.Name;
        if (DryRun && json["options"] is { } options) options["dryRun"] = new JsonArray("All");
        if (Kind.Namespaced || Kind is NamespaceKind) json["namespace"] = Kind.Namespaced ? Name.Namespace : Name.Name;
        if (Subresource.Length > 0) (json["subResource"], json["requestSubResource"]) = (Subresource, Subresource);
        return json;
    }

    JsonObject ResourceJson() => new() { ["group"] = Kind.Group, ["version"] = Kind.Version, ["resource"] = Kind.Plural };

    JsonObject KindJson() => Kind.Subresources.FirstOrDefault(one => one.Name == Subresource)?.Discovered is { } sub
        ? new() { ["group"] = sub.Group, ["version"] = sub.Version, ["kind"] = sub.Kind }
        : new() { ["group"] = Kind.Group, ["version"] = Kind.Version, ["kind"] = Kind.Kind };
}
