using System.Collections.Immutable;
using System.Text.Json.Nodes;
using Gossip.Core.Network;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;

namespace Gossip.Kubernetes.Dashboard.Rows;

/// <summary>A Service with its endpoints counted.</summary>
static class ServiceRow
{
    public static bool SeesEndpoints(string ns, Visitor visitor) =>
        visitor.MayList(EndpointSliceKind.Instance, ns) || visitor.MayList(EndpointsKind.Instance, ns);

    /// <summary>Null if there is no such Service.</summary>
    /// <param name="given">The addresses that users wrote for it.</param>
    public static JsonObject? ToJson(ObjectName name, ImmutableArray<GivenEndpoint> given, ClusterIndex cluster, Visitor visitor)
    {
        if (SystemService.Find(name, cluster) is { Service: var own } system)
            return Row("ClusterIP", own.Address, own.Ports.Select(port => Port(port.Number, 0, port.Protocol)), system.Servers.Count, 0);
        if (cluster.Find(name) is not { } service) return null;
        var (spec, selected) = (ServiceSpec.Of(service), cluster.View.EndpointIndex.Find(name));
        GivenEndpoint[] written = [.. given.Where(one => selected is null || !one.IsMirrored)];
        var ready = (selected?.Ready.Length ?? 0) + written.Count(one => one.IsReady);
        var notReady = (selected?.NotReady.Length ?? 0) + written.Count(one => !one.IsReady);
        var type = spec.IsHeadless ? "Headless" : spec.Type == ServiceType.ClusterIp ? "ClusterIP" : spec.Type.ToString();
        return Row(type, spec.Address, spec.Ports.Select(port => Port(port.Number, port.NodePort, port.Protocol)), ready, notReady)
            .With("asleep", SleepStatus.IsServiceAsleep(name, cluster.View) ? true : null);

        JsonObject Row(string type, Ipv4? address, IEnumerable<string> ports, int ready, int notReady) => new()
        {
            ["key"] = Json.KeyOf(name),
            ["type"] = type,
            ["address"] = address?.ToString() ?? "",
            ["ports"] = Json.Texts(ports),
            ["ready"] = SeesEndpoints(name.Namespace, visitor) ? ready : null,
            ["notReady"] = SeesEndpoints(name.Namespace, visitor) ? notReady : null,
        };
    }

    static string Port(int number, int nodePort, PortProtocol protocol) =>
        $"{number}{(nodePort == 0 ? "" : $":{nodePort}")}/{protocol.ToString().ToUpperInvariant()}";
}
