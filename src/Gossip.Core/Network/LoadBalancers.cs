using System.Globalization;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.View;

namespace Gossip.Core.Network;

/// <summary>
/// The nodes are the load balancer: a Service of that type has its own ports at every node's addresses, if all of them are free. Of two
/// services that want a port the older has it. No service gets a port by which people or nodes reach a machine.
/// </summary>
static class LoadBalancers
{
    /// <summary>By which a node says that it answers for Ingresses.</summary>
    public const string IngressLabel = "gossip.dev/ingress";

    static readonly (int Port, string Of)[] OfMachines = [(22, "SSH"), (53, "DNS"), (4789, "VXLAN"), (51820, "WireGuard")];

    /// <summary>For each Service of the type why it does not have its ports; empty where it has them.</summary>
    public static Dictionary<ObjectName, string> Judge(ClusterView view)
    {
        var verdicts = new Dictionary<ObjectName, string>();
        Dictionary<int, string>? taken = null;
        var services = view.ObjectIndex.OfKind(ServiceKind.Kind).Where(IsOne);
        foreach (var service in services.OrderBy(held => held.CreatedAt).ThenBy(held => held.Name))
        {
            taken ??= OfNodes(view);
            int[] ports = [.. ServiceSpec.Read(path => service[path] ?? default).Ports.Select(port => port.Number)];
            var lost = Array.Find(ports, port =>
                taken.ContainsKey(port) || (uint)(port - AddressPlan.FirstNodePort) < AddressPlan.NodePorts);
            verdicts[service.Name] = lost == 0 ? "" : string.Create(CultureInfo.InvariantCulture,
                $"port {lost} of the nodes belongs to {taken.GetValueOrDefault(lost, "the node ports")}: use another, or its node port");
            if (lost != 0) continue;
            foreach (var port in ports) taken[port] = "an older service";
        }
        return verdicts;
    }

    /// <summary>Whether a Service is of that type, and counts.</summary>
    public static bool IsOne(ObjectView service) =>
        service is { Deleting: false, NameConflict: false } && service["spec.type"]?.Span.SequenceEqual("\"LoadBalancer\""u8) == true;

    static Dictionary<int, string> OfNodes(ClusterView view)
    {
        var taken = OfMachines.ToDictionary(one => one.Port, one => one.Of);
        foreach (var card in view.Nodes.Select(node => node.Member.Card))
        {
            taken[card.Address.Port] = "gossip";
            if (Uri.TryCreate(card.ApiUrl, UriKind.Absolute, out var api) && !api.IsLoopback) taken[api.Port] = "the API";
            if (card.Labels[IngressLabel] is not null) taken[80] = taken[443] = "Ingresses";
        }
        return taken;
    }
}
