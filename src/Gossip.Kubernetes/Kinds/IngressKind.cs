using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Nodes;
using Gossip.Core.Network;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Kubernetes.Ingresses;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Manifests.Rules;
using k8s.Models;

namespace Gossip.Kubernetes.Kinds;

/// <summary>Ingresses: which paths of which hosts lead to which services.</summary>
[method: SetsRequiredMembers]
sealed class IngressKind() : StoredKind(typeof(V1Ingress), "ing")
{
    public static readonly IngressKind Instance = new();

    public override string CaveatIn(ClusterView cluster) =>
        new IngressNodes(cluster).Serve ? "" : IngressNodes.NoneServes;

    public override IEnumerable<string> Outlook(Manifest manifest, ClusterView? view, IEnumerable<Manifest> all)
    {
        var secured = (manifest.Spec.Below("tls") as JsonArray ?? []).SelectMany(tls => tls.Below("hosts") as JsonArray ?? [])
            .Select(host => host.AsText()).ToHashSet();
        var foreign = (view?.ObjectIndex.OfKind(Kind) ?? []).Where(other => other.Name.Namespace != manifest.Namespace)
            .SelectMany(other => RoutesOf(ManifestMapper.ToJson(other))).Select(route => (route.Host, route.Path)).ToHashSet();
        return from route in RoutesOf(manifest.Root)
               let url = $"{(secured.Contains(route.Host) ? "https" : "http")}://{(route.Host.Length > 0 ? route.Host : "*")}{route.Path}"
               let port = route.Service.Below("port", "number") ?? route.Service.Below("port", "name")
               let conflict = foreign.Contains((route.Host, route.Path))
                   ? "; another namespace routes this too, and the older one wins"
                   : ""
               select $"{url} to {route.Service.Below("name").AsText()}:{port}{conflict}";
    }

    static IEnumerable<(string Host, string Path, JsonNode? Service)> RoutesOf(JsonObject root) =>
        from rule in root.Below("spec", "rules") as JsonArray ?? []
        from path in rule.Below("http", "paths") as JsonArray ?? []
        select (rule.Below("host").AsText(), path.Below("path").AsText(), path.Below("backend", "service"));

    public override IReadOnlyList<ManifestRule> Rules { get; } = [new IngressRoutesRule()];

    public override string CaveatOf(JsonObject root, ClusterView cluster)
    {
        var index = new ClusterIndex(cluster);
        var unserved = IngressClasses.IsOurs(root, index) ? CaveatIn(cluster) : "";
        return string.Join("; ", Warnings(root, index).Append(unserved).Where(text => text.Length > 0));
    }

    public override IEnumerable<string> ChangeWarnings(JsonObject present, JsonObject wanted, ClusterView cluster) =>
        Warnings(wanted, new ClusterIndex(cluster));

    public override IEnumerable<ForbiddenChange> UnsupportedChanges(JsonObject? present, JsonObject wanted, ClusterIndex cluster)
    {
        IEnumerable<string> UnenforcedIn(JsonObject? ingress) => ingress is not null && IngressClasses.IsOurs(ingress, cluster)
            ? new IngressOptions(ingress, ingress.Below("metadata", "namespace").AsText()).Unenforced
            : [];
        return UnenforcedIn(wanted).Except(UnenforcedIn(present)).Select(key => new ForbiddenChange(
            $"metadata.annotations[{key}]", FaultReason.Forbidden,
            "is invalid, or Gossip cannot enforce it: correct or remove it, or name another controller's class in spec.ingressClassName"));
    }

    /// <summary>A new Ingress without a class gets the default one.</summary>
    public override bool CompleteNew(JsonObject root, ClusterIndex cluster)
    {
        if (IngressClasses.Of(root).Length > 0 || root["spec"] is not JsonObject spec || IngressClasses.Default(cluster) is not { } name)
            return false;
        spec["ingressClassName"] = name;
        return true;
    }

    static IEnumerable<string> Warnings(JsonObject ingress, ClusterIndex cluster)
    {
        if (!IngressClasses.IsOurs(ingress, cluster))
            return IngressClasses.Of(ingress) is var name && IngressClasses.ControllerOf(name, cluster) is null
                ? [$"there is no IngressClass {name}, so Gossip leaves this Ingress to another controller: to have Gossip serve it, "
                    + $"create an IngressClass {name} whose spec.controller is {IngressClasses.Controller}"]
                : [];
        var @namespace = ingress.Below("metadata", "namespace").AsText();
        var options = new IngressOptions(ingress, @namespace);
        if (options.Problem is { } problem) return [$"all requests to this Ingress are rejected, because {problem}"];
        return options.Warnings.Concat(BackendsOf(ingress).Select(backend => WhyUnreachable(backend, @namespace, cluster)).OfType<string>())
            .Distinct();
    }

    /// <summary>A Service that does not exist may be the next document of the file, so only one that does is judged.</summary>
    static string? WhyUnreachable(JsonObject backend, string @namespace, ClusterIndex cluster)
    {
        var name = backend.Below("service", "name").AsText();
        if (cluster.Find(ServiceKind.Instance.Name(@namespace, name)) is not { } service) return null;
        var (spec, port) = (ServiceSpec.Of(service), backend.Below("service", "port"));
        var number = port.Below("number").AsInteger() ?? 0;
        return number > 0 && !spec.HasAddress || spec.Ports.Any(one => one.Protocol == PortProtocol.Tcp
            && (number > 0 ? one.Number == number : one.Name == port.Below("name").AsText()))
            ? null
            : $"the service {name} has no TCP port {(number > 0 ? number : port.Below("name").AsText())}: requests for it get 503";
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
        change.MovesNodes
        || change.Touches(IngressClassKind.Instance.Kind, Core.Kinds.FloatingPoolKind.Kind, Core.Kinds.PodRangeKind.Kind)
            ? null : change.Names(Kind);

    /// <summary>Ours are at the floating address, or else at every node that serves them. Others have their controller's status.</summary>
    protected override JsonObject Show(ObjectView held, ClusterIndex cluster)
    {
        var root = base.Show(held, cluster);
        (root["status"] ??= new JsonObject())["loadBalancer"] ??= new JsonObject();
        // Two controllers may both serve an Ingress without a class. Hiding the other's status would make it write again and again.
        if (IngressClasses.Of(root).Length == 0 && root.Below("status", "loadBalancer", "ingress") is JsonArray { Count: > 0 }) return root;
        var hosts = NatPeers.PreferReachable(
            new IngressNodes(cluster.View).Alive.Select(node => node.Member.Card.Address.Host), cluster.View);
        JsonNode[] addresses = [.. hosts.Select(host => new JsonObject { ["ip"] = host })];
        if (addresses.Length > 0 && FloatingPool.FirstOf(cluster.View) is { } first) addresses = [new JsonObject { ["ip"] = $"{first}" }];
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

    static IEnumerable<JsonObject> PathsOf(JsonObject root) => IngressOptions.PathsOf(root).OfType<JsonObject>();

    static IEnumerable<JsonObject> BackendsOf(JsonObject root) =>
        PathsOf(root).Select(path => path["backend"]).Append(root.Below("spec", "defaultBackend")).OfType<JsonObject>();
}
