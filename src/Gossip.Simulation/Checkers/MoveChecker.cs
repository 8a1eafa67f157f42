using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Checkers;

/// <summary>
/// D4: a move never doubles what must run once, and the old copy stops only after the new one has run and was ready.
/// It holds under all faults.
/// </summary>
internal sealed class MoveChecker(World world) : Checker(world, "D4")
{
    readonly HashSet<PodRun> ran = [], wasReady = []; // of new copies; looked up only

    public override void ContainerRan(SimNode node, PodRun run)
    {
        if (node.Machine?.Slots.Find(run.Pod) is { } slot && !slot.Admissions.Any(copy => copy.IsMove && copy.Run == run)) return;
        ran.Add(run);
    }

    public override void RowChanged(SimNode node, in RowChange change)
    {
        if (change is not { Kind: RowKind.Admission, After: { } row } || PodFacts.ReadNode(row) != node.Id) return;
        if (Admission.Read(row) is not { IsMove: true } copy) return;
        if (copy.IsReady) wasReady.Add(copy.Run);
        if (node.Machine!.Slots.Find(copy.Run.Pod) is { } slot && MustRunOnce(slot)) Violated(node, $"takes a second copy of {slot.Name}");
    }

    public override void Performed(SimNode node, PodCommand command)
    {
        if (command is not (StopPod or StopContainer) || node.Machine!.Slots.Find(command.Pod.Pod) is not { } slot) return;
        if (PodJudge.IsOver(slot, command.Pod.Epoch) || !IsMoved(node.Machine.Keeper.ReasonOf(command.Pod), slot)) return;
        if (slot.Admissions is not [{ IsMove: true } next, ..] || next.Run.Epoch <= command.Pod.Epoch) return;
        World.Sometimes.Count("a pod ends after its replacement is ready");
        if (!ran.Contains(next.Run) || !wasReady.Contains(next.Run)) Violated(node, $"stops {slot.Name} before its replacement was ready");
    }

    static bool IsMoved(string? reason, Slot slot) =>
        reason == PodReasons.Rebalanced || reason == PodReasons.Evicted && LastMove.Of(slot) is { IsDrain: true };

    static bool MustRunOnce(Slot slot) => slot.Template.IsSingleton || slot.Template.StopsFirst || slot.Claims is not null
        || slot.Workload.Kind is StatefulSetKind.Kind or JobKind.Kind or PodKind.Kind;
}
