using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Scheduling;
using Gossip.Core.Tables;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Checkers;

/// <summary>C2: during the grace, an outnumbered node takes no pod of a Job that the majority knows too.</summary>
internal sealed class AtLeastOnceChecker(World world) : SideChecker(world, "C2")
{
    protected override void Check(SimNode node, Slot slot, LotBid bid)
    {
        var members = node.Machine!.Members;
        var isInGrace = members.Authority.State == AuthorityState.Minority && Authority.AmongRunning(members).IsOutnumbered;
        var mayGoAnywhere = slot is { Workload.Kind: JobKind.Kind, Home: null, Template.NamesNode: false };
        if (!isInGrace || !mayGoAnywhere || node.Machine.Slots.Objects.Find(slot.Id.Workload) is not { } job) return;
        if (job.CreatedAt.UnixMilliseconds > members.Authority.Since.UnixMilliseconds) return;
        World.Sometimes.Count("an outnumbered node is asked for a Job's pod");
        if (bid.IsOffer) Violated(node, $"is outnumbered, and bids for {slot.Name}");
    }
}
