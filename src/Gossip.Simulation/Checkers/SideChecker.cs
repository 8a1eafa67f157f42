using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;
using Gossip.Core.Tables;
using Gossip.Core.Wire;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Checkers;

/// <summary>Watches what a node bids for while its side of a partition is the smaller one.</summary>
internal abstract class SideChecker(World world, string rule) : Checker(world, rule)
{
    readonly Dictionary<SimNode, BidRequest> asked = []; // looked up only

    public override void MessageArrives(SimNode at, NodeId sender, MessageKind kind, ReadOnlyMemory<byte> body)
    {
        if (kind != MessageKind.BidRequest) return;
        if (at.Machine!.Members.Authority.IsOutnumbered) asked[at] = Codec.Read<BidRequest>(body);
        else asked.Remove(at);
    }

    public override void MessageSent(SimNode from, NodeAddress to, MessageKind kind, ReadOnlyMemory<byte> body)
    {
        if (kind != MessageKind.BidResponse || !asked.Remove(from, out var request)) return;
        var response = Codec.Read<BidResponse>(body);
        if (response.Round != request.Round || !from.Machine!.Members.Authority.IsOutnumbered) return;
        foreach (var (lot, bid) in request.Lots.Zip(response.Lots))
            if (from.Machine.Slots.Find(lot.First.Pod) is { } slot) Check(from, slot, bid);
    }

    protected abstract void Check(SimNode node, Slot slot, LotBid bid);
}
