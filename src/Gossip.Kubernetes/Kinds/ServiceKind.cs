using System.Text.Json.Nodes;
using Gossip.Core.Network;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Manifests.Rules;
using Gossip.Kubernetes.Plans;
using Gossip.Kubernetes.Proxying;
using k8s.Models;

namespace Gossip.Kubernetes.Kinds;

/// <summary>Services, with the addresses and ports that they got.</summary>
sealed class ServiceKind : ServedKind
{
    public static readonly ServiceKind Instance = new()
    {
        Kind = "Service",
        Plural = "services",
        Singular = "service",
        ShortName = "svc",
        Model = typeof(V1Service),
    };

    public override bool IsInAll => true;

    public override IReadOnlyList<Subresource> Subresources => [ProxySubresource.Of("Service"), StatusWrites.Of(this)];

    public override IReadOnlyList<SelectableField> SelectableFields { get; } = ["spec.clusterIP", "spec.type"];

    public override string? NameProblem(string name) => Names.ServiceName(name);

    public override IReadOnlyList<ManifestRule> Rules { get; } =
        [new SpecPresentRule(), new ServiceTypeRule(), new ServiceSelectorRule(), new ServicePortsRule(), new ServiceTrafficRule()];

    public override IEnumerable<string> Outlook(Manifest manifest, ClusterView? view, IEnumerable<Manifest> all) =>
        ServiceOutlook.Of(manifest, view, all);

    public override string CaveatOf(JsonObject root, ClusterView cluster) =>
        root.Below("spec", "loadBalancerIP").AsText() is { Length: > 0 } requested && TypeOf(root) == "LoadBalancer"
        && root.Below("spec", "loadBalancerClass").AsText().Length == 0
        && !(Ipv4.TryParse(requested) is { } address && FloatingPool.Of(cluster).Contains(address))
            ? $"spec.loadBalancerIP: {requested} is not a floating address of this cluster; run 'gossip address add ADDRESS'"
            : base.CaveatOf(root, cluster);

    public override IEnumerable<string> ChangeWarnings(JsonObject present, JsonObject wanted, ClusterView cluster) =>
        CaveatOf(wanted, cluster) is { Length: > 0 } caveat ? [caveat] : [];

    public override IReadOnlyList<Column> Columns { get; } =
    [
        Column.OfName,
        new("Type", (service, _) => TypeOf(service)),
        new("Cluster-IP", (service, _) => Cells.OrNone(service.Below("spec", "clusterIP").AsText())),
        new("External-IP", (service, _) => TypeOf(service) switch
        {
            "LoadBalancer" =>
                string.Join(",", Cells.Texts(service.Below("status", "loadBalancer", "ingress"), "ip").DefaultIfEmpty("<pending>")),
            "ExternalName" => service.Below("spec", "externalName").AsText(),
            _ => Cells.OrNone(string.Join(",", (service.Below("spec", "externalIPs") as JsonArray ?? []).Select(ip => ip.AsText()))),
        }),
        new("Port(s)", (service, _) => Cells.OrNone(string.Join(",", (service.Below("spec", "ports") as JsonArray ?? []).Select(Port)))),
        Column.OfAge,
        new("Selector", (service, _) => Cells.Pairs(service.Below("spec", "selector")), Wide: true),
    ];

    /// <summary>The controller of a <c>loadBalancerClass</c> writes it. Of any other Service, the computed one is shown.</summary>
    public override StatusRole StatusIs => StatusRole.WrittenApart;

    public override Entry? Find(ObjectName name, ClusterIndex cluster) =>
        SystemService.Find(name, cluster) is { } system ? EntryOf(system, cluster) : base.Find(name, cluster);

    protected override IEnumerable<Entry> ListWith(ClusterIndex cluster, IEnumerable<Entry> stored) =>
        stored.Concat(SystemService.All(cluster).Select(system => EntryOf(system, cluster))).OrderBy(entry => entry.Name);

    public override string WhyNotWritten(string name, JsonObject shown) => $"service {name} is served by the nodes, and cannot be changed";

    /// <summary>Drops empty values, which mean the default, and the fields that only another type of Service has.</summary>
    public override JsonObject Normalize(JsonObject root)
    {
        if (root["spec"] is not JsonObject) return root;
        root = (JsonObject)root.DeepClone();
        var spec = (JsonObject)root["spec"]!;
        RemoveEmpty(spec);
        if (spec.Remove("clusterIPs", out var all) && all is JsonArray { Count: > 0 } listed) spec["clusterIP"] ??= listed[0]?.DeepClone();
        var type = TypeOf(root);
        foreach (var port in (spec["ports"] as JsonArray ?? []).OfType<JsonObject>())
        {
            RemoveEmpty(port);
            if (type is "ClusterIP" or "ExternalName") port.Remove("nodePort");
        }
        string[] unused = type switch
        {
            "ExternalName" => ["clusterIP", "ipFamilies", "ipFamilyPolicy", "internalTrafficPolicy", "externalTrafficPolicy"],
            "ClusterIP" when spec["externalIPs"] is not JsonArray { Count: > 0 } => ["externalTrafficPolicy"],
            _ => [],
        };
        foreach (var field in unused) spec.Remove(field);
        if (type != "LoadBalancer") spec.Remove("allocateLoadBalancerNodePorts");
        if (spec["sessionAffinity"].AsText() != "ClientIP") spec.Remove("sessionAffinityConfig");
        return root;
    }

    static void RemoveEmpty(JsonObject fields)
    {
        foreach (var (key, _) in fields.Where(field => field.Value is JsonValue value && value.ToJsonString() is "0" or "\"\"").ToArray())
            fields.Remove(key);
    }

    Entry EntryOf(SystemService system, ClusterIndex cluster) => new(system.Name, () =>
    {
        var root = system.Head(this, system.Name.Name, cluster);
        root["spec"] = system.Spec();
        root["status"] = new JsonObject { ["loadBalancer"] = new JsonObject() };
        return root;
    });

    public override IEnumerable<ObjectName>? Changed(ClusterChange change) => change.Names(Kind)
        .Concat(SystemService.Changed(change)).Concat(
        change.MovesNodes || change.Touches(Core.Kinds.PodRangeKind.Kind, Core.Kinds.FloatingPoolKind.Kind)
        || change.Objects(Kind).Any(held => LoadBalancers.IsOne(held) || LoadBalancers.HasExternalIps(held))
            ? change.After.View.ObjectIndex.Get(LoadBalancers.Exposed).Where(LoadBalancers.IsOne).Select(held => held.Name)
            : []);

    /// <summary>A load balancer's status follows the nodes and the pool of floating addresses.</summary>
    protected override ulong? StampOf(ObjectView held, ClusterIndex cluster) =>
        cluster.WhyNotBalanced(held) is null ? base.StampOf(held, cluster) : null;

    protected override JsonObject Show(ObjectView held, ClusterIndex cluster)
    {
        var root = base.Show(held, cluster);
        (root["spec"] as JsonObject)?.Remove("clusterIPs"); // an old copy; the default follows clusterIP
        if (root.Below("spec", "loadBalancerClass").AsText().Length > 0 && root.Below("status", "loadBalancer") is not null) return root;
        var status = root["status"] = new JsonObject { ["loadBalancer"] = new JsonObject() };
        if (cluster.WhyNotBalanced(held) is not { } why) return root;
        var hosts = from node in cluster.View.Nodes
                    where node.Member.HasPods && cluster.Find(RangeBook.NameOf(node.Member.Name)) is not null // it has a network
                    select node.Member.Address.Host;
        hosts = NatPeers.PreferReachable(hosts, cluster.View);
        var reason = "PortTaken";
        // The nodes' addresses go on working, but clients should use the one that outlives a node.
        if (cluster.Floating.Services.TryGetValue(held.Name, out var floating))
            (hosts, reason, why) = ([$"{floating.Address}"], floating.Reason, floating.Message);
        if (why.Length == 0)
            status["loadBalancer"]!["ingress"] =
                new JsonArray([.. hosts.Distinct().Select(host => new JsonObject { ["ip"] = host, ["ipMode"] = "VIP" })]);
        else
            status["conditions"] = new JsonArray(new JsonObject
            {
                ["type"] = "LoadBalancerPortsError", ["status"] = "True", ["reason"] = reason, ["message"] = why,
                ["lastTransitionTime"] = ShownTime.Of(held.CreatedAt.UnixMilliseconds),
            });
        return root;
    }

    static string TypeOf(JsonObject service) => service.Below("spec", "type").AsText() is { Length: > 0 } type ? type : "ClusterIP";

    static string Port(JsonNode? port)
    {
        var protocol = port.Below("protocol").AsText() is { Length: > 0 } named ? named : "TCP";
        var number = Cells.Number(port.Below("port"));
        return Cells.Number(port.Below("nodePort")) is > 0 and var node ? $"{number}:{node}/{protocol}" : $"{number}/{protocol}";
    }
}
