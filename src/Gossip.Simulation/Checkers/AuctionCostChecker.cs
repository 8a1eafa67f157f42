using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Scheduling;
using Gossip.Core.Tables;
using Gossip.Core.Wire;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Checkers;

/// <summary>A6: what it takes to place a pod that fits grows with the width of a round, and so with log n. This only counts.</summary>
internal sealed class AuctionCostChecker(World world) : Checker(world, "A6")
{
    readonly HashSet<(int Auctioneer, ulong Round)> rounds = [];
    readonly HashSet<int> auctioneers = [];
    readonly Dictionary<PodId, double> waiting = [];
    readonly Dictionary<PodId, double> placed = [];

    /// <summary>Those that invited some node.</summary>
    public int Rounds => rounds.Count;

    public int Auctioneers => auctioneers.Count;

    public int Placed => placed.Count;

    /// <summary>Until its first placement. The pods of a request or an award share it and its response.</summary>
    public double MessagesPerPod => placed.Values.Average();

    public override void MessageSent(SimNode from, NodeAddress to, MessageKind kind, ReadOnlyMemory<byte> body)
    {
        if (kind == MessageKind.AwardRequest) Charge([.. Codec.Read<AwardRequest>(body).Pods.Select(pod => pod.Run)]);
        if (kind != MessageKind.BidRequest) return;
        var request = Codec.Read<BidRequest>(body);
        Charge([.. request.Lots.SelectMany(lot => lot.Runs)]);
        rounds.Add((from.Index, request.Round));
        auctioneers.Add(from.Index);
    }

    public override void RowChanged(SimNode node, in RowChange change)
    {
        if (change is not { Before: null, After: { Kind: RowKind.Admission } row } || PodFacts.ReadNode(row) != node.Id) return;
        if (Admission.Read(row) is { Run.Pod: var pod } && waiting.Remove(pod, out var messages)) placed.TryAdd(pod, messages);
    }

    void Charge(PodRun[] runs)
    {
        foreach (var run in runs) waiting[run.Pod] = waiting.GetValueOrDefault(run.Pod) + 2.0 / runs.Length;
    }
}
