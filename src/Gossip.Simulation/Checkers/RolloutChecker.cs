using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Rollouts;
using Gossip.Core.Workloads;
using Gossip.Simulation.Machines;
using MessagePack;

namespace Gossip.Simulation.Checkers;

/// <summary>
/// W1: in a connected cluster a rollout takes no pod that is available away while as many are missing as may be, and there are never more
/// pods than wanted and the surge. In a partition each side counts by itself, so nothing is demanded until a while after it.
/// </summary>
internal sealed class RolloutChecker(World world) : CalmChecker(world, "W1")
{
    /// <summary>
    /// A step is judged when its keeper decides it. It reaches the tables only after the disk, and by then a user may have scaled.
    /// </summary>
    public override void Logged(SimNode node, ReadOnlySpan<byte> record)
    {
        if (record is not [_, (byte)JournalKind.Rows, MessagePackCode.True, .. var ownRows]) return;
        var reader = new MessagePackReader(ownRows.ToArray());
        for (var left = reader.ReadArrayHeader(); left > 0; left--)
            if (RowCodec.TryRead(ref reader) is { Kind: RowKind.Slot } row) Judge(node, row);
    }

    void Judge(SimNode node, Row written)
    {
        var held = node.Machine!.Tables.Find(written.Uid);
        if (written[Fields.Rollout] is not { } cell || held?[Fields.Rollout]?.Dot == cell.Dot) return;
        if (PodFacts.ReadPod(held ?? written) is not { } whole || Rollout.Read(cell) is not { IsWhole: false } step) return;
        if (node.Machine!.Slots.Objects.Find(whole.Workload) is not { Spec: { } spec } workload) return;
        World.Sometimes.Count("a rollout takes a step");
        var (most, least) = RolloutRules.Of(workload).BoundsOf(spec.Keys.Count);
        var (before, available, count, takes) = (0, 0, 0, "");
        foreach (var (_, keys) in step.Steps) count += keys.Length;
        var surplus = OrderedScaleDown.Waiting(workload, node.Machine.Members); // they go whatever the rollout does
        var adopted = node.Machine.Slots.Ownership.PodsAdoptedBy(workload);
        foreach (var slot in workload.Slots.Where(own => own.Ownership is not { IsReleased: true }).Concat(adopted))
        {
            if (!slot.IsDesired || surplus?.Contains(slot.Id) == true) continue;
            before++;
            if (!IsAvailable(slot)) continue;
            var template = slot.Id.Workload == workload.Uid ? slot.Id.Template : OwnershipKeeper.CohortOf(slot.Id);
            if (step.Steps.Any(each => each.Template == template && each.Keys.Contains(slot.Id.Key))) available++;
            else takes = slot.Name;
        }
        if (!IsCalm) return;
        if (takes.Length > 0 && available < least)
            Violated(node, $"takes {takes} away and leaves {available} available pods of {workload.Name}, which needs {least}");
        if (count > most && count > before) Violated(node, $"lets {workload.Name} have {count} pods, of {most} at most");
    }

    /// <summary>
    /// Its node said that it is ready, and nobody has deleted or stopped it. No keeper can know of a crash or an eviction a moment ago.
    /// </summary>
    bool IsAvailable(Slot slot)
    {
        foreach (var admission in slot.Admissions)
            if (admission.IsReady && admission.Run.Epoch >= slot.LeastEpoch && World.NodeOf(admission.Node) is { IsUp: true } owner
                && owner.Runtime.Pods.TryGetValue(admission.Run, out var pod)
                && (!pod.Stopping || owner.Machine!.Slots.Find(slot.Id)?.LeastEpoch > admission.Run.Epoch))
                return true;
        return false;
    }
}
