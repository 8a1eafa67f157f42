using System.Collections.Immutable;
using Gossip.Core.Tables;
using Gossip.Core.Templates;

namespace Gossip.Core.Network;

/// <summary>The TCP ports to which Services send a pod connections.</summary>
sealed class TargetPorts(SlotTable slots, ServiceBook services)
{
    public ImmutableArray<ushort> Of(Slot slot) => Of(slot, _ => true);

    /// <param name="includes">Which Services count.</param>
    public ImmutableArray<ushort> Of(Slot slot, Func<ServiceSpec, bool> includes) =>
    [
        .. (from service in services.All
            where service.Key.Namespace == slot.Workload.Namespace && includes(service.Value)
            where slots.Objects.Find(service.Key) is { } stored && Dependencies.Selects(stored, slot)
            from port in service.Value.Ports
            where port.Protocol == PortProtocol.Tcp
            select port.On(slot.Template)).Where(port => port != 0).Distinct().Take(StartCheckTerms.MaxPorts),
    ];
}
