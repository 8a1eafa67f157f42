using System.Text.Json.Nodes;
using Gossip.Core.Network;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Proxying;

/// <summary>Finds the ready endpoints of a Service. The Service's own address is not used, because not every node can reach it.</summary>
static class ServiceBackends
{
    const int HttpsPort = 443;

    /// <param name="reference"><c>{namespace, name, port}</c>, as webhooks and APIServices have it.</param>
    public static (IReadOnlyList<Backend> Backends, NoBackend? Problem) Of(ClusterIndex cluster, JsonNode reference)
    {
        var name = ServiceKind.Instance.Name(reference["namespace"].AsText(), reference["name"].AsText());
        var port = (int)(reference["port"].AsInteger() ?? HttpsPort);
        return SpecOf(cluster, name) is { } spec && spec["type"].AsText() == "ExternalName"
            ? ([new Backend(spec["externalName"].AsText(), port)], null)
            : Of(cluster, name, $"{port}");
    }

    /// <param name="port">The number or name of one of the Service's ports; empty for the one without a name.</param>
    public static (IReadOnlyList<Backend> Backends, NoBackend? Problem) Of(ClusterIndex cluster, ObjectName service, string port)
    {
        if (SpecOf(cluster, service) is not { } spec) return ([], new("ServiceNotFound", $"service \"{service.Name}\" not found"));
        if (TcpPorts(spec).FirstOrDefault(one => one["name"].AsText() == port || $"{one["port"]}" == port) is not { } served)
            return ([], new("ServicePortError", $"service \"{service.Name}\" has no TCP port \"{port}\""));
        var parsed = cluster.Find(service) is { } stored ? ServiceSpec.Of(stored) : null;
        if (cluster.View.Sleepers.MaySleep(service) && parsed is not null)
        {
            var listed = parsed.Ports.FirstOrDefault(one => one.Name == served["name"].AsText());
            return ([new Backend($"{service.Name}.{service.Namespace}.svc", listed.Number) { Wakes = new(service, listed) }], null);
        }
        var distribution = new TrafficDistribution(cluster.View);
        Backend[] found =
        [
            .. from endpoint in Endpoints(cluster, service)
               from target in TcpPorts(endpoint.Ports)
               where target["name"].AsText() == served["name"].AsText() && target["port"].AsInteger() is > 0 and <= ushort.MaxValue
               let pod = PodAt(cluster, service, endpoint.Ip, endpoint.Target)
               let node = pod is { } name ? cluster.Pod(name)!.NodeName : ""
               select new Backend(endpoint.Ip, (int)target["port"].AsInteger()!, pod)
               {
                   Distance = parsed is null ? 0 : distribution.DistanceTo(node, parsed),
               },
        ];
        return found.Length > 0 ? (found, null) : ([], new("MissingEndpoints", $"no endpoints available for service \"{service.Name}\""));
    }

    /// <summary>The name that the Service's certificate must have.</summary>
    public static string HostOf(JsonNode reference) => $"{reference["name"].AsText()}.{reference["namespace"].AsText()}.svc";

    static JsonNode? SpecOf(ClusterIndex cluster, ObjectName service) => ServiceKind.Instance.Find(service, cluster)?.Render()["spec"];

    static IEnumerable<(string Ip, JsonNode? Target, JsonNode Ports)> Endpoints(ClusterIndex cluster, ObjectName service)
    {
        var endpoints = EndpointsKind.Instance.Find(EndpointsKind.Instance.Name(service.Namespace, service.Name), cluster)?.Render();
        foreach (var subset in Items(endpoints, "subsets"))
            foreach (var address in Items(subset, "addresses")) yield return (address["ip"].AsText(), address["targetRef"], subset);
        var slices = cluster.View.ObjectIndex.OfKind(EndpointSliceKind.Instance.Kind, service.Namespace)
            .Where(held => ShownObject.LabelsOf(held)["kubernetes.io/service-name"] == service.Name).Select(ManifestMapper.ToJson);
        foreach (var slice in slices)
            foreach (var endpoint in Items(slice, "endpoints"))
                if ($"{endpoint.Below("conditions", "ready")}" != "false" && endpoint["addresses"] is JsonArray and [var first, ..])
                    yield return (first.AsText(), endpoint["targetRef"], slice);
    }

    /// <summary>Users can write endpoints, so a reference counts only if that pod has the address.</summary>
    static ObjectName? PodAt(ClusterIndex cluster, ObjectName service, string ip, JsonNode? target)
    {
        var name = PodKind.Instance.Name(service.Namespace, target.Below("name").AsText());
        return cluster.Pod(name)?.Ip == ip ? name : null;
    }

    static IEnumerable<JsonObject> TcpPorts(JsonNode owner) =>
        Items(owner, "ports").Where(port => port["protocol"].AsText() is "" or "TCP");

    static IEnumerable<JsonObject> Items(JsonNode? owner, string list) => (owner.Below(list) as JsonArray ?? []).OfType<JsonObject>();
}
