using Gossip.Core.Kinds;
using Gossip.Core.Scheduling;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Checkers;

/// <summary>C1: replicas go on everywhere. A regular node that is ready never rejects one because it is outnumbered.</summary>
internal sealed class ReplicatedChecker(World world) : SideChecker(world, "C1")
{
    protected override void Check(SimNode node, Slot slot, LotBid bid)
    {
        var members = node.Machine!.Members;
        var isReplica = slot.Workload.Kind == DeploymentKind.Kind
            && slot.Template is { RestartPolicy: PodRestartPolicy.Always, StopsAlone: false };
        if (!isReplica || members.Find(node.Id)!.IsGuest || node.Machine.Room.Capacity.Unready.Length > 0) return;
        World.Sometimes.Count("an outnumbered node is asked for a replica");
        if (bid.Rejection == Rejection.NotReady) Violated(node, $"rejects the replica {slot.Name}: {bid.Says}");
    }
}
