using System.Collections.Immutable;
using Gossip.Core.Tables;
using Gossip.Core.Templates;

namespace Gossip.Core.Network;

/// <summary>The TCP ports to which Services send a pod connections.</summary>
sealed class TargetPorts(ServiceBook services)
{
    public ImmutableArray<ushort> Of(Slot slot) => Of(slot, _ => true);

    /// <param name="includes">Which Services count.</param>
    public ImmutableArray<ushort> Of(Slot slot, Func<ServiceSpec, bool> includes) =>
    [
        .. (from name in services.Selectors.Selecting(slot.Workload.Namespace, slot.Labels)
            where includes(services.All[name])
            from port in services.All[name].Ports
            where port.Protocol == PortProtocol.Tcp
            select port.On(slot.Template)).Where(port => port != 0).Distinct().Take(StartCheckTerms.MaxPorts),
    ];
}
