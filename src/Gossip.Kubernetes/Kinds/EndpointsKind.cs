using System.Text.Json.Nodes;
using Gossip.Core.Network;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Manifests.Rules;
using k8s.Models;

namespace Gossip.Kubernetes.Kinds;

/// <summary>Endpoints: those that services derive, and those that users wrote for services without a selector.</summary>
sealed class EndpointsKind : ServedKind
{
    /// <summary>The label of derived Endpoints, and its value.</summary>
    public const string ManagedBy = "endpoints.kubernetes.io/managed-by", Controller = "endpoint-controller";

    const int AddressesShown = 3;

    public static readonly EndpointsKind Instance = new()
    {
        Kind = "Endpoints",
        Plural = "endpoints",
        Singular = "endpoints",
        ShortName = "ep",
        Model = typeof(V1Endpoints),
    };

    public override IReadOnlyList<ManifestRule> Rules { get; } = [new EndpointAddressesRule()];

    public override IReadOnlyList<Column> Columns { get; } =
    [
        Column.OfName,
        new("Endpoints", (endpoints, _) => AddressesOf(endpoints)),
        Column.OfAge,
    ];

    public override Entry? Find(ObjectName name, ClusterIndex cluster)
    {
        var owner = ServiceKind.Instance.Name(name.Namespace, name.Name);
        if (SystemService.Find(owner, cluster) is { } system) return new Entry(name, () => Show(system, cluster));
        return cluster.View.EndpointIndex.Find(owner) is not null && cluster.Find(owner) is { } service
            ? new Entry(name, () => ShowSelected(service, cluster))
            : base.Find(name, cluster);
    }

    public override IEnumerable<ObjectName>? Changed(ClusterChange change) =>
        change.Names(Kind).Concat(change.Services.Concat(SystemService.Changed(change)).Select(NameOf));

    protected override IEnumerable<Entry> ListWith(ClusterIndex cluster, IEnumerable<Entry> stored) =>
        cluster.View.EndpointIndex.All.Select(one => one.Service).Concat([SystemService.Api, SystemService.Dns]).Select(NameOf)
            .Union(cluster.ObjectsOf(Kind).Select(held => held.Name)).Order().Select(name => Find(name, cluster)).OfType<Entry>();

    public override string WhyNotWritten(string name, JsonObject shown) =>
        $"endpoints {name} are computed from the service {name}: change its selector";

    /// <summary>The labels that Endpoints and EndpointSlices take from the object that they derive from.</summary>
    public static JsonObject LabelsFrom(ObjectView owner)
    {
        var labels = owner["metadata.labels"] is { } json ? JsonNode.Parse(json.Span) as JsonObject ?? [] : [];
        if (owner[ServiceSpec.AddressField]?.Span.SequenceEqual("\"None\""u8) == true) labels["service.kubernetes.io/headless"] = "";
        return labels;
    }

    ObjectName NameOf(ObjectName service) => Name(service.Namespace, service.Name);

    JsonObject Show(SystemService system, ClusterIndex cluster)
    {
        var root = system.Head(this, system.Name.Name, cluster);
        root["metadata"]!["labels"]!["endpointslice.kubernetes.io/skip-mirror"] = "true";
        return WithSubsets(root, system.Groups());
    }

    JsonObject ShowSelected(ObjectView service, ClusterIndex cluster)
    {
        var uid = StableHash.GuidText(StableHash.Mix(service.Uid.Birth.Writer.Value, service.Uid.Birth.Seq), StableHash.Of(Kind));
        var root = ShownObject.Of(this, NameOf(service.Name), uid, service.Version);
        root["metadata"]!["creationTimestamp"] = ShownTime.Of(service.CreatedAt.UnixMilliseconds);
        var labels = root["metadata"]!["labels"] = LabelsFrom(service);
        labels[ManagedBy] = Controller;
        // A pod that has none of the Service's named ports is no endpoint of it.
        var hasPorts = !ServiceSpec.Of(service).Ports.IsEmpty;
        return WithSubsets(root, EndpointGroup.OfPods(service, cluster).Where(group => group.Ports.Count > 0 || !hasPorts));
    }

    static JsonObject WithSubsets(JsonObject root, IEnumerable<EndpointGroup> groups)
    {
        JsonNode[] subsets = [.. groups.Select(group => group.ToSubset()).OfType<JsonNode>()];
        if (subsets.Length > 0) root["subsets"] = new JsonArray(subsets);
        return root;
    }

    static string AddressesOf(JsonObject endpoints)
    {
        var all = (endpoints["subsets"] as JsonArray ?? []).SelectMany(subset =>
            (subset.Below("addresses") as JsonArray ?? []).SelectMany(address =>
                subset.Below("ports") is JsonArray { Count: > 0 } ports
                    ? ports.Select(port => $"{address.Below("ip").AsText()}:{Cells.Number(port.Below("port"))}")
                    : [address.Below("ip").AsText()])).ToArray();
        var text = string.Join(",", all.Take(AddressesShown));
        return all.Length > AddressesShown ? $"{text} + {all.Length - AddressesShown} more..." : Cells.OrNone(text);
    }
}
