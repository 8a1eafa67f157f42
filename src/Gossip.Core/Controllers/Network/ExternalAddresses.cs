using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Core.View;

namespace Gossip.Core.Network;

/// <summary>
/// Decides which <c>externalIPs</c> a Service gets. Whoever may edit a Service chooses them freely, so they must not take the traffic of
/// a node, a pod or an older Service.
/// </summary>
static class ExternalAddresses
{
    /// <summary>The addresses and ports that Services name and do not get.</summary>
    /// <param name="balanced">From <see cref="LoadBalancers.Judge"/>.</param>
    public static HashSet<(ObjectName Service, Frontend At, PortProtocol Protocol)> Rejected(
        ClusterView view, Dictionary<ObjectName, string> balanced, FloatingAssignment floating)
    {
        HashSet<(ObjectName, Frontend, PortProtocol)> rejected = [];
        var services = view.ObjectIndex.Get(LoadBalancers.Exposed).Where(one => !one.NameConflict);
        if (!services.Any(LoadBalancers.HasExternalIps)) return rejected;
        var ranges = RangesRecord.RangesOf(view);
        var claimed = view.ObjectIndex.OfRole(KindRole.PodRange).Select(one => RangeBook.Read(one[PodRangeKind.RangeField] ?? default))
            .OfType<Ipv4Range>().ToHashSet();
        var reserved = view.Nodes.Select(node => node.Member.Card).GroupBy(card => Ipv4.TryParse(card.Address.Host) ?? default)
            .ToDictionary(machine => machine.Key, machine => LoadBalancers.ReservedBy(machine, view));
        var owners = new Dictionary<(Frontend, PortProtocol), string>(); // namespaces
        foreach (var service in services.Where(one => LoadBalancers.HasExternalIps(one) || IsBalanced(one))
            .OrderBy(one => one.CreatedAt).ThenBy(one => one.Name))
        {
            var (spec, own) = (ServiceSpec.Of(service), service.Name.Namespace);
            foreach (var port in spec.Ports)
            {
                var atNodes = (new Frontend(null, port.Number), port.Protocol);
                if (IsBalanced(service))
                    foreach (var number in port.Numbers) owners.TryAdd((new Frontend(null, (ushort)number), port.Protocol), own);
                foreach (var address in spec.ExternalIps)
                {
                    var at = new Frontend(address, port.Number);
                    var isTaken = ClusterRanges.IsSpecial(address) || ranges.Services.Contains(address)
                        || floating.IsReserved(address, port) && floating.Services.GetValueOrDefault(service.Name).Address != address
                        || claimed.Contains(Ipv4Range.Around(address, AddressPlan.PodRangeBits))
                        || owners.GetValueOrDefault((at, port.Protocol), own) != own
                        || reserved.TryGetValue(address, out var ofNode) && (ofNode.ContainsKey((port.Number, port.Protocol))
                            || LoadBalancers.IsNodePort(port.Number) && port.NodePort != port.Number
                            || owners.GetValueOrDefault(atNodes, own) != own);
                    if (isTaken) rejected.Add((service.Name, at, port.Protocol));
                    else owners[(at, port.Protocol)] = own;
                }
            }
        }
        return rejected;

        bool IsBalanced(ObjectView service) => balanced.GetValueOrDefault(service.Name) is "";
    }
}
