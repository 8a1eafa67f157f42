using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Checkers;

/// <summary>
/// D1: in a connected cluster, pods that were evicted while they were ready and have no ready successor yet are at no moment more than
/// their budget lets be missing. In a partition each side counts by itself, so nothing is demanded until a while after it.
/// </summary>
internal sealed class BudgetChecker(World world) : CalmChecker(world, "D1")
{
    readonly SortedDictionary<PodId, Epoch> disrupted = []; // and which epoch ends it

    public override void RowChanged(SimNode node, in RowChange change)
    {
        if (change.After is not { } row) return;
        if (row.Kind == RowKind.Admission && disrupted.Count > 0 && Admission.Read(row) is { IsReady: true } ready
            && disrupted.TryGetValue(ready.Run.Pod, out var least) && ready.Run.Epoch >= least) disrupted.Remove(ready.Run.Pod);
        if (row.Kind != RowKind.Slot || row[Fields.LeastEpoch] is not { } cell || cell.Value.Span is not [(byte)RunEnd.Evicted]) return;
        if (change.Before?[Fields.LeastEpoch]?.Generation >= cell.Generation || PodFacts.ReadPod(row) is not { } pod) return;
        // The first to hear of it is the keeper that wrote it, and its slots are still as it saw them when it decided.
        if (node.Machine?.Slots is not { } seen || seen.Find(pod) is not { IsDesired: true } slot
            || slot.LeastEpoch.Value >= cell.Generation)
            return;
        if (!known.Add((pod, cell.Generation)) || !slot.Budgets.IsHealthy || BudgetBook.Of(slot) is not [var budget]) return;
        if (slot.Admissions.Any(placement => HasLostAddress(node, placement))) return;
        disrupted[pod] = new Epoch(cell.Generation);
        var together = 0;
        foreach (var (other, _) in disrupted)
            if (seen.Find(other) is { IsDesired: true } counted && BudgetBook.Of(counted).Contains(budget)) together++;
        if (together > 1) World.Sometimes.Count("two disruptions of one budget at once");
        var most = budget.Expected - budget.Status.DesiredHealthy;
        if (together > most && IsCalm)
            Violated(node, $"evicts {slot.Name}, the {together}th pod at once of {budget.Name.Name}, which may miss {most}");
    }

    /// <summary>The node's own pod has an address of another node's range, so it only looks ready.</summary>
    static bool HasLostAddress(SimNode node, Admission placement) =>
        placement.Node == node.Id && Ipv4.TryParse(placement.Status.Ip) is { } address
        && node.Machine!.Ranges.IsClaimed(address) && node.Machine.Ranges.Own?.Contains(address) != true;

    readonly HashSet<(PodId, uint)> known = []; // evictions that some node has heard of; looked up only
}
