using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Scheduling;
using Gossip.Core.Tables;
using Gossip.Core.Wire;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Checkers;

/// <summary>A6: what it takes to place a pod that fits grows with the width of a round, and so with log n. Counts; others set the limits.</summary>
internal sealed class AuctionCostChecker(World world) : Checker(world, "A6")
{
    readonly HashSet<(int Auctioneer, ulong Round)> rounds = [];
    readonly HashSet<PodId> placed = [];
    readonly HashSet<int> auctioneers = [];
    int messages;

    /// <summary>Those that invited some node.</summary>
    public int Rounds => rounds.Count;

    public int Auctioneers => auctioneers.Count;

    public int Placed => placed.Count;

    /// <summary>Of all rounds until the last placement.</summary>
    public double MessagesPerPod { get; private set; }

    public override void MessageSent(SimNode from, NodeAddress to, MessageKind kind, ReadOnlyMemory<byte> body)
    {
        if (kind is < MessageKind.Ask or > MessageKind.AwardResponse) return;
        messages++;
        if (kind != MessageKind.BidRequest) return;
        rounds.Add((from.Index, Codec.Read<BidRequest>(body).Round));
        auctioneers.Add(from.Index);
    }

    public override void RowChanged(SimNode node, in RowChange change)
    {
        if (change is not { Before: null, After: { Kind: RowKind.Admission } row } || PodFacts.ReadNode(row) != node.Id) return;
        if (PodFacts.Read(row, null) is { } own && placed.Add(own.Run.Pod)) MessagesPerPod = (double)messages / placed.Count;
    }
}
