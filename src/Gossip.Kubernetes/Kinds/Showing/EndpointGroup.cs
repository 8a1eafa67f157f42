using System.Text.Json.Nodes;
using Gossip.Core.Network;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <summary>
/// Endpoints that have the same ports: a subset of an Endpoints object, and the content of an EndpointSlice. Most Services have one.
/// </summary>
/// <param name="Ports">Each with a <c>name</c>, which may be empty.</param>
/// <param name="Endpoints">In the form that an EndpointSlice has.</param>
sealed record EndpointGroup(JsonArray Ports, IReadOnlyList<JsonObject> Endpoints)
{
    /// <summary>Of the pods that a Service selects.</summary>
    public static IEnumerable<EndpointGroup> OfPods(ObjectView service, ClusterIndex cluster)
    {
        var spec = ServiceSpec.Of(service);
        var written = service[ServiceSpec.PortsField] is { } json ? JsonNode.Parse(json.Span) as JsonArray ?? [] : [];
        JsonArray PortsOf(ServiceEndpoint one) =>
        [
            .. spec.Ports.Where(port => one.On(port) != 0).Select(port => Port(
                port.Name, one.On(port), port.Protocol.ToString().ToUpperInvariant(),
                written.FirstOrDefault(other => other.Below("name").AsText() == port.Name).Below("appProtocol"))),
        ];
        return
            from one in ServiceEndpoint.Of(service.Name, spec, cluster.View, []).OrderBy(one => one.PodName, StringComparer.Ordinal)
            group one by string.Join(' ', spec.Ports.Select(port => one.On(port))) into alike
            select new EndpointGroup(PortsOf(alike.First()), [.. alike.Select(one => Endpoint(one, spec, cluster))]);
    }

    /// <summary>Of the subsets of an Endpoints object.</summary>
    public static IEnumerable<EndpointGroup> OfSubsets(JsonNode? subsets) =>
        from subset in subsets as JsonArray ?? []
        let ports = (subset.Below("ports") as JsonArray ?? []).Select(port => Port(
            port.Below("name").AsText(), port.Below("port").AsInteger() ?? 0,
            port.Below("protocol").AsText() is { Length: > 0 } protocol ? protocol : "TCP", port.Below("appProtocol")))
        select new EndpointGroup(
            [.. ports],
            [.. Mirror(subset.Below("addresses"), isReady: true), .. Mirror(subset.Below("notReadyAddresses"), isReady: false)]);

    /// <summary>Null if it would be empty. Endpoints objects leave out terminating pods, unless those count as ready.</summary>
    public JsonObject? ToSubset()
    {
        var subset = new JsonObject();
        var listed = Endpoints.Where(one => Is(one, "ready") || !Is(one, "terminating"));
        foreach (var list in listed.GroupBy(one => Is(one, "ready") ? "addresses" : "notReadyAddresses"))
            subset[list.Key] = new JsonArray([.. list.Select(one => Copy(one, new() { ["ip"] = one["addresses"]![0].AsText() }))]);
        if (subset.Count == 0) return null;
        if (Ports.Count == 0) return subset;
        var ports = (JsonArray)(subset["ports"] = Ports.DeepClone());
        foreach (var port in ports.OfType<JsonObject>().Where(port => port["name"].AsText().Length == 0)) port.Remove("name");
        return subset;
    }

    static bool Is(JsonObject endpoint, string condition) => (bool?)endpoint.Below("conditions", condition) == true;

    static JsonNode Port(string name, long number, string protocol, JsonNode? appProtocol)
    {
        var port = new JsonObject { ["name"] = name, ["port"] = number, ["protocol"] = protocol };
        if (appProtocol is not null) port["appProtocol"] = appProtocol.DeepClone();
        return port;
    }

    static IEnumerable<JsonObject> Mirror(JsonNode? addresses, bool isReady) => (addresses as JsonArray ?? []).Select(one => Copy(one, new()
    {
        ["addresses"] = new JsonArray(one.Below("ip").AsText()),
        ["conditions"] = new JsonObject { ["ready"] = isReady },
    }));

    /// <summary>Copies the fields that both kinds have.</summary>
    static JsonObject Copy(JsonNode? from, JsonObject to)
    {
        foreach (var field in (ReadOnlySpan<string>)["hostname", "nodeName", "targetRef"])
            if (from.Below(field) is { } value) to[field] = value.DeepClone();
        return to;
    }

    static JsonObject Endpoint(ServiceEndpoint one, ServiceSpec spec, ClusterIndex cluster)
    {
        var endpoint = new JsonObject
        {
            ["addresses"] = new JsonArray(one.Ip),
            ["conditions"] = new JsonObject { ["ready"] = one.IsReady, ["serving"] = one.IsServing, ["terminating"] = one.IsTerminating },
            ["nodeName"] = one.NodeName,
            ["targetRef"] = new JsonObject
            {
                ["kind"] = Core.Kinds.PodKind.Kind,
                ["namespace"] = one.Pod!.Namespace,
                ["name"] = one.PodName,
                ["uid"] = one.PodUid,
            },
        };
        if (one.Hostname.Length > 0) endpoint["hostname"] = one.Hostname;
        var hints = new JsonObject();
        if (cluster.Node(NodeId.Of(one.NodeName))?.Labels[BalancerPlanner.ZoneLabel] is { Length: > 0 } zone)
        {
            endpoint["zone"] = zone;
            if (spec.PrefersZone) hints["forZones"] = new JsonArray(new JsonObject { ["name"] = zone });
        }
        if (spec.PrefersNode) hints["forNodes"] = new JsonArray(new JsonObject { ["name"] = one.NodeName });
        if (hints.Count > 0 && one.IsReady) endpoint["hints"] = hints;
        return endpoint;
    }
}
