using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Ingresses;

/// <summary>Decides which Ingresses are Gossip's. One of another class is left to that class's controller.</summary>
static class IngressClasses
{
    /// <summary>Ingresses of this class are ours, beside those that name none.</summary>
    public const string Name = Formats.SiteAnnotations.ClassName;

    /// <summary>An IngressClass of any name is ours when it names this controller.</summary>
    public const string Controller = "gossip.dev/ingress";

    const string Kind = "IngressClass";

    /// <summary>Empty if it names none.</summary>
    public static string Of(JsonObject ingress) => ingress.Below("spec", "ingressClassName").AsText() is { Length: > 0 } field
        ? field
        : ingress.Below("metadata", "annotations", "kubernetes.io/ingress.class").AsText();

    public static bool IsOurs(JsonObject ingress, ClusterIndex cluster) =>
        Of(ingress) is var name && (name is "" or Name || ControllerOf(name, cluster) == Controller);

    /// <summary>Null if there is no such class.</summary>
    public static string? ControllerOf(string name, ClusterIndex cluster) =>
        cluster.Find(new ObjectName(Kind, "", name)) is { } known
            ? ManifestMapper.ToJson(known).Below("spec", "controller").AsText()
            : null;

    /// <summary>The class that a new Ingress gets if it names none: the newest that is marked as the default. Null for none.</summary>
    public static string? Default(ClusterIndex cluster) => cluster.ObjectsOf(Kind)
        .Where(one => ManifestMapper.ToJson(one).Below("metadata", "annotations", "ingressclass.kubernetes.io/is-default-class").AsText()
            == "true")
        .MaxBy(one => one.CreatedAt)?.Name.Name;
}
