using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.View;

namespace Gossip.Core.Network;

/// <summary>Another machine whose own calls arrive from the first address of its pod range, though nobody has asked for that.</summary>
sealed record TunnelledMachine(Ipv4 Address, Ipv4 PodAddress)
{
    public static List<TunnelledMachine> Of(ClusterView view)
    {
        var reach = new PodReach(view);
        var isSelfEncrypted = view.Nodes.Any(node => node.Member.Id == view.Self && node.Member.Card.TunnelKey.Length > 0);
        List<TunnelledMachine> machines = [];
        foreach (var node in view.Nodes)
        {
            // Between nodes with --encrypt, policies have always had to name that address.
            if (!node.Member.Address.IsV4 || (isSelfEncrypted && node.Member.Card.TunnelKey.Length > 0)) continue;
            var isTunnelled = reach.PathTo(node.Member.Name) is { Kind: PathKind.WireGuard or PathKind.Relay }
                || NetworkStatusJson.Of(node, view) is { UsesPodAddress: true };
            var claim = view.ObjectIndex.Find(RangeBook.NameOf(node.Member.Name))?[PodRangeKind.RangeField];
            if (isTunnelled && RangeBook.Read(claim ?? default) is { } range)
                machines.Add(new TunnelledMachine(new Ipv4((uint)node.Member.Address.Low), range.First));
        }
        return machines;
    }
}
