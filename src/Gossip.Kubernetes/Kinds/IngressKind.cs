using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Nodes;
using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Kubernetes.Ingresses;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using k8s.Models;

namespace Gossip.Kubernetes.Kinds;

/// <summary>Ingresses: which paths of which hosts lead to which services.</summary>
[method: SetsRequiredMembers]
sealed class IngressKind() : StoredKind(typeof(V1Ingress), "ing")
{
    public static readonly IngressKind Instance = new();

    public override string CaveatIn(ClusterView cluster) =>
        Entrances(cluster).Any() ? "" : "no node serves Ingresses: start one with --ingress 0.0.0.0:80";

    public override string CaveatOf(JsonObject root, ClusterView cluster) =>
        string.Join("; ", AnnotationWarnings(root, cluster).Append(CaveatIn(cluster)).Where(text => text.Length > 0));

    public override IEnumerable<string> ChangeWarnings(JsonObject present, JsonObject wanted, ClusterView cluster) =>
        AnnotationWarnings(wanted, cluster);

    static IEnumerable<string> AnnotationWarnings(JsonObject ingress, ClusterView cluster)
    {
        if (!IngressClasses.IsOurs(ingress, new ClusterIndex(cluster))) yield break;
        var access = AccessRules.Of(ingress);
        if (access.Problem is { } problem) yield return $"all requests to this Ingress are rejected, because {problem}";
        else if (access.Ignored.Count > 0) yield return $"these annotations have no effect: {string.Join(", ", access.Ignored)}";
    }

    public override IReadOnlyList<Column> Columns { get; } =
    [
        Column.OfName,
        Column.At("Class", "spec.ingressClassName"),
        new("Hosts", (ingress, _) => string.Join(",", Cells.Texts(ingress.Below("spec", "rules"), "host").DefaultIfEmpty("*"))),
        new("Address", (ingress, _) => string.Join(",", Cells.Texts(ingress.Below("status", "loadBalancer", "ingress"), "ip"))),
        new("Ports", (ingress, _) => ingress.Below("spec", "tls") is null ? "80" : "80, 443"),
        Column.OfAge,
    ];

    /// <summary>Its status follows the nodes and the IngressClasses.</summary>
    protected override ulong? StampOf(ObjectView held, ClusterIndex cluster) => null;

    public override IEnumerable<ObjectName>? Changed(ClusterChange change) =>
        change.MovesNodes || change.Touches(IngressClassKind.Instance.Kind) ? null : change.Names(Kind);

    /// <summary>It is found at every node that answers for Ingresses, unless a controller of the user's own says where.</summary>
    protected override JsonObject Show(ObjectView held, ClusterIndex cluster)
    {
        var root = base.Show(held, cluster);
        if (root.Below("status", "loadBalancer", "ingress") is JsonArray { Count: > 0 }) return root;
        JsonNode[] addresses = [.. Entrances(cluster.View).Select(node => new JsonObject { ["ip"] = node.Member.Card.Address.Host })];
        if (addresses.Length > 0 && IngressClasses.IsOurs(root, cluster))
            root["status"] = new JsonObject { ["loadBalancer"] = new JsonObject { ["ingress"] = new JsonArray(addresses) } };
        return root;
    }

    /// <summary>A backend was <c>{serviceName, servicePort}</c>, and a path needed no type.</summary>
    public override void FromFormer(JsonObject root)
    {
        if (root["spec"] is JsonObject spec && spec.Remove("backend", out var fallback)) spec["defaultBackend"] = fallback;
        foreach (var path in PathsOf(root)) path["pathType"] ??= "ImplementationSpecific";
        foreach (var backend in BackendsOf(root))
            if (backend.Remove("serviceName", out var name) && backend.Remove("servicePort", out var port))
                backend["service"] = new JsonObject
                {
                    ["name"] = name, ["port"] = new JsonObject { [port.AsInteger() is null ? "name" : "number"] = port },
                };
    }

    public override void ToFormer(JsonObject root)
    {
        foreach (var backend in BackendsOf(root))
        {
            if (!backend.Remove("service", out var service)) continue;
            backend["serviceName"] = service.Below("name")?.DeepClone();
            backend["servicePort"] = (service.Below("port", "number") ?? service.Below("port", "name"))?.DeepClone();
        }
        if (root["spec"] is JsonObject spec && spec.Remove("defaultBackend", out var fallback)) spec["backend"] = fallback;
    }

    static IEnumerable<JsonObject> PathsOf(JsonObject root) =>
        (root.Below("spec", "rules") as JsonArray ?? []).SelectMany(rule => rule.Below("http", "paths") as JsonArray ?? [])
            .OfType<JsonObject>();

    static IEnumerable<JsonObject> BackendsOf(JsonObject root) =>
        PathsOf(root).Select(path => path["backend"]).Append(root.Below("spec", "defaultBackend")).OfType<JsonObject>();

    static IEnumerable<NodeView> Entrances(ClusterView cluster) => cluster.Nodes.Where(node =>
        node.Member.State == MemberState.Alive && node.Member.Card.Labels[LoadBalancers.IngressLabel] is not null);
}
