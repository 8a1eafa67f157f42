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

    public override IReadOnlyList<Subresource> Subresources { get; } = [ProxySubresource.Of("Service")];

    public override IReadOnlyList<SelectableField> SelectableFields { get; } = ["spec.clusterIP", "spec.type"];

    public override string? NameProblem(string name) => Names.ServiceName(name);

    public override IReadOnlyList<ManifestRule> Rules { get; } =
        [new SpecPresentRule(), new ServiceTypeRule(), new ServiceSelectorRule(), new ServicePortsRule()];

    public override IEnumerable<string> Outlook(Manifest manifest, ClusterView? view, IEnumerable<Manifest> all) =>
        ServiceOutlook.Of(manifest, view, all);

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

    public override IEnumerable<ObjectName>? Changed(ClusterChange change) => change.Names(Kind).Concat(
        change.MovesNodes || change.Touches(Core.Kinds.PodRangeKind.Kind) || change.Objects(Kind).Any(LoadBalancers.IsOne)
            ? change.After.ObjectsOf(Kind).Where(LoadBalancers.IsOne).Select(held => held.Name)
            : []);

    /// <summary>A load balancer's status follows the nodes.</summary>
    protected override ulong? StampOf(ObjectView held, ClusterIndex cluster) =>
        cluster.WhyNotBalanced(held) is null ? base.StampOf(held, cluster) : null;

    protected override JsonObject Show(ObjectView held, ClusterIndex cluster)
    {
        var root = base.Show(held, cluster);
        var status = root["status"] = new JsonObject { ["loadBalancer"] = new JsonObject() };
        if (cluster.WhyNotBalanced(held) is not { } why) return root;
        var hosts = from node in cluster.View.Nodes
                    where node.Member.HasPods && cluster.Find(RangeBook.NameOf(node.Member.Name)) is not null // it has a network
                    select node.Member.Address.Host;
        if (why.Length == 0)
            status["loadBalancer"]!["ingress"] = new JsonArray([.. hosts.Distinct().Select(host => new JsonObject { ["ip"] = host })]);
        else
            status["conditions"] = new JsonArray(new JsonObject
            {
                ["type"] = "LoadBalancerPortsError", ["status"] = "True", ["reason"] = "PortTaken", ["message"] = why,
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
