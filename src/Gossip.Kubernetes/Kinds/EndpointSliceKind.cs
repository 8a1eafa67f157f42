using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Manifests.Rules;
using k8s.Models;

namespace Gossip.Kubernetes.Kinds;

/// <summary>EndpointSlices: one for each service whose pods have addresses, and those that users wrote.</summary>
[method: SetsRequiredMembers]
sealed class EndpointSliceKind() : StoredKind(typeof(V1EndpointSlice))
{
    const string OfService = "kubernetes.io/service-name", ManagedBy = "endpointslice.kubernetes.io/managed-by";

    public static readonly EndpointSliceKind Instance = new();

    public override IReadOnlyList<ManifestRule> Rules { get; } = [new EndpointAddressesRule()];

    public override IReadOnlyList<Column> Columns { get; } =
    [
        Column.OfName,
        Column.At("AddressType", "addressType"),
        new("Ports", (slice, _) =>
            Cells.OrNone(string.Join(",", (slice["ports"] as JsonArray ?? []).Select(port => Cells.Number(port.Below("port")))))),
        new("Endpoints", (slice, _) => Cells.OrNone(string.Join(",", (slice["endpoints"] as JsonArray ?? [])
            .SelectMany(one => one.Below("addresses") as JsonArray ?? []).Select(address => address.AsText())))),
        Column.OfAge,
    ];

    public override Entry? Find(ObjectName name, ClusterIndex cluster) =>
        SlicesOf(ServiceKind.Instance.Name(name.Namespace, DerivedName.OwnerOf(name)), cluster).Where(entry => entry.Name == name)
            .Cast<Entry?>().FirstOrDefault() ?? base.Find(name, cluster);

    public override IEnumerable<ObjectName>? Changed(ClusterChange change) => change.Names(Kind).Concat(
        change.Services.SelectMany(service => SlicesOf(service, change.Before).Concat(SlicesOf(service, change.After)))
            .Select(entry => entry.Name));

    IEnumerable<Entry> SlicesOf(ObjectName service, ClusterIndex cluster) =>
        cluster.View.EndpointIndex.Find(service) is { } endpoints ? Slices(endpoints, cluster) : [];

    public override IEnumerable<Entry> List(ClusterIndex cluster) => cluster.View.Endpoints
        .SelectMany(endpoints => Slices(endpoints, cluster)).Concat(base.List(cluster));

    public override string WhyNotWritten(string name, JsonObject shown) =>
        $"endpointslice {name} is computed from its service: change the service's selector";

    /// <summary>Pods that resolve a port's name alike share a slice; mostly there is one.</summary>
    IEnumerable<Entry> Slices(EndpointsView endpoints, ClusterIndex cluster)
    {
        if (cluster.Find(endpoints.Service) is not { } service) return [];
        var ports = ManifestMapper.ToJson(service).Below("spec", "ports") as JsonArray;
        return EndpointSubsets.Of(endpoints, ports, cluster).OfType<JsonObject>().Select((subset, number) =>
        {
            var name = Name(service.Name.Namespace, $"{service.Name.Name}-{number}");
            return new Entry(name, () => Show(name, service, subset, endpoints.Version));
        }).ToArray();
    }

    JsonObject Show(ObjectName name, ObjectView service, JsonObject subset, ulong version)
    {
        var uid = StableHash.GuidText(StableHash.Mix(service.Uid.Birth.Writer.Value, service.Uid.Birth.Seq),
            StableHash.Of(name.ToString()));
        var root = ShownObject.Of(this, name, uid, version);
        var metadata = (JsonObject)root["metadata"]!;
        metadata["creationTimestamp"] = ShownTime.Of(service.CreatedAt.UnixMilliseconds);
        metadata["labels"] = new JsonObject { [OfService] = service.Name.Name, [ManagedBy] = "gossip" };
        metadata["ownerReferences"] = new JsonArray(
            ShownObject.OwnerReference(ServiceKind.Instance.ApiVersion, service.Name.Kind, service.Name.Name, service.Uid.ToString()));
        root["addressType"] = "IPv4";
        root["endpoints"] = new JsonArray([
            .. (subset["addresses"] as JsonArray ?? []).Select(one => Endpoint(one, true)),
            .. (subset["notReadyAddresses"] as JsonArray ?? []).Select(one => Endpoint(one, false)),
        ]);
        root["ports"] = subset["ports"]?.DeepClone();
        return root;
    }

    static JsonNode Endpoint(JsonNode? address, bool isReady) => new JsonObject
    {
        ["addresses"] = new JsonArray(address.Below("ip").AsText()),
        ["conditions"] = new JsonObject { ["ready"] = isReady, ["serving"] = isReady, ["terminating"] = false },
        ["nodeName"] = address.Below("nodeName").AsText(),
        ["targetRef"] = address.Below("targetRef")?.DeepClone(),
    };
}
