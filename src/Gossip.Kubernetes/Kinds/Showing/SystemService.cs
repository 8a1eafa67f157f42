using System.Text.Json.Nodes;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <summary>One of <see cref="SystemServices"/>, as the API shows it. A stored Service of the same name hides it.</summary>
/// <param name="Servers">Its endpoints.</param>
sealed record SystemService(ServiceName Service, Labels Labels, IReadOnlyList<Backend> Servers)
{
    public static readonly ObjectName Api = NameOf(SystemServices.Api(ClusterRanges.Default));
    public static readonly ObjectName Dns = NameOf(SystemServices.Dns(ClusterRanges.Default));

    public ObjectName Name => NameOf(Service);

    public static IEnumerable<SystemService> All(ClusterIndex cluster) =>
        new[] { Api, Dns }.Select(name => Find(name, cluster)).OfType<SystemService>();

    public static SystemService? Find(ObjectName name, ClusterIndex cluster)
    {
        if (name != Api && name != Dns || cluster.Find(name) is not null) return null;
        var ranges = RangesRecord.RangesOf(cluster.View);
        return name == Api
            ? new(SystemServices.Api(ranges), Labels.Of(("component", "apiserver"), ("provider", "kubernetes")), Apis(cluster, ranges))
            : new(
                SystemServices.Dns(ranges),
                Labels.Of(("k8s-app", "kube-dns"), ("kubernetes.io/cluster-service", "true"), ("kubernetes.io/name", "KubeDNS")),
                [new Backend(ranges.Resolver, 53)]);
    }

    /// <summary>Their names, if they may look different after a change.</summary>
    public static ObjectName[] Changed(ClusterChange change) =>
        change.MovesNodes || change.Touches(Core.Kinds.ClusterRangesKind.Kind) ? [Api, Dns] : [];

    /// <summary>The head of the Service itself, or of an object that belongs to it.</summary>
    public JsonObject Head(ServedKind kind, string name, ClusterIndex cluster)
    {
        var own = kind.Name(Service.Namespace, name);
        var root = ShownObject.Of(kind, own, StableHash.GuidText(0, StableHash.Of(own.ToString())), 1);
        root["metadata"]!["labels"] = new JsonObject(Labels.Select(label => KeyValuePair.Create(label.Key, (JsonNode?)label.Value)));
        if (RangesRecord.Of(cluster.View) is { } founded)
            root["metadata"]!["creationTimestamp"] = ShownTime.Of(founded.Born.UnixMilliseconds);
        return root;
    }

    public JsonObject Spec() => new()
    {
        ["clusterIP"] = Service.Address.ToString(),
        ["ports"] = Ports((port, json) =>
            (json["port"], json["targetPort"]) = (port.Number, Servers is [var first, ..] ? first.Port : port.Number)),
    };

    public IEnumerable<EndpointGroup> Groups() => Servers.GroupBy(server => server.Port).Select(alike => new EndpointGroup(
        Ports((_, json) => json["port"] = alike.Key),
        [
            .. alike.Select(server => new JsonObject
            {
                ["addresses"] = new JsonArray(server.Address.ToString()),
                ["conditions"] = new JsonObject { ["ready"] = true, ["serving"] = true, ["terminating"] = false },
            }),
        ]));

    JsonArray Ports(Action<NamedPort, JsonObject> number) =>
    [
        .. Service.Ports.Select(port =>
        {
            var json = new JsonObject { ["name"] = port.Name, ["protocol"] = port.Protocol.ToString().ToUpperInvariant() };
            number(port, json);
            return (JsonNode)json;
        }),
    ];

    static ObjectName NameOf(ServiceName service) => new(Core.Kinds.ServiceKind.Kind, service.Namespace, service.Name);

    /// <summary>Where all nodes have the API on loopback, pods of the kernel's network reach their node's at the DNS address.</summary>
    static Backend[] Apis(ClusterIndex cluster, ClusterRanges ranges)
    {
        if (SystemServices.ApiServers(cluster.View) is [_, ..] shared) return [.. shared.Select(server => server.At)];
        if (cluster.Node(cluster.View.Self) is not { } self || SystemServices.ApiOf(self.Member.Card) is not { } own) return [];
        return [self.Labels[NetworkTerms.PoliciesLabel] == "true" ? own with { Address = ranges.Resolver } : own];
    }
}
