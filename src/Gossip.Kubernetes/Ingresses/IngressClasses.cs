using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Ingresses;

/// <summary>Decides which Ingresses are Gossip's. One of another class is left to that class's controller.</summary>
static class IngressClasses
{
    /// <summary>Ingresses of this class are ours, beside those that name none.</summary>
    public const string Name = "gossip";

    /// <summary>An IngressClass of any name is ours when it names this controller.</summary>
    public const string Controller = "gossip.dev/ingress";

    public static bool IsOurs(JsonObject ingress, ClusterIndex cluster)
    {
        var named = ingress.Below("spec", "ingressClassName").AsText() is { Length: > 0 } field
            ? field
            : ingress.Below("metadata", "annotations", "kubernetes.io/ingress.class").AsText();
        if (named is "" or Name) return true;
        return cluster.Find(new ObjectName("IngressClass", "", named)) is { } known
            && ManifestMapper.ToJson(known).Below("spec", "controller").AsText() == Controller;
    }
}
