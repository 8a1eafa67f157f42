using System.Collections.Immutable;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;
using Gossip.Core.Tables;

namespace Gossip.Core.Moves;

enum MoveCause : byte
{
    /// <summary>The pod does not start on its node.</summary>
    Failing,

    /// <summary>Its domain has more pods than a hard spread constraint allows.</summary>
    Skew,

    /// <summary>Another node has at least two replicas fewer.</summary>
    Spread,

    /// <summary>Another node meets a preference that its own misses.</summary>
    Preference,

    Overload,

    /// <summary>Another node is much emptier. Only for pods that ask to be rebalanced.</summary>
    Uneven,

    /// <summary>A pending pod would fit in its place.</summary>
    Room,
}

/// <summary>A node as a place for one pod. The holder is shown without that pod, so that it competes like any other.</summary>
/// <param name="Facts">Its <see cref="NodeFacts.OfWorkload"/> is the number of the pod's siblings.</param>
/// <param name="InZone">The siblings in its zone.</param>
sealed record Site(NodeId Node, NodeFacts Facts, int InZone);

/// <summary>A placed pod that some cause may move.</summary>
sealed record HeldPod(Slot Slot, Admission Placement, Mobility Mobility, Replicas Replicas, Load Use)
{
    public PodRun Run => Placement.Run;

    public bool HasBudgetLeft => BudgetBook.Of(Slot).All(budget => budget.Status.DisruptionsAllowed > 0);

    public bool IsMovable(MovePolicy policy) => Mobility.IsMovable(policy, Replicas, Replicas.Ready - (Placement.Status.Ready ? 1 : 0));
}

/// <param name="Targets">The nodes that gossip shows as better than the holder, best first. Their bids decide.</param>
/// <param name="Why">For people.</param>
sealed record Move(HeldPod Pod, MoveCause Cause, Site Holder, ImmutableArray<Site> Targets, string Why);

/// <summary>Asks which pods of the cluster would move now under a policy. The response is <see cref="MovesPlanned"/>.</summary>
sealed record PlanMoves(MovePolicy Policy) : DisklessRequest;

/// <param name="Obstacle">Why no pod moves at the moment; null if pods may.</param>
/// <param name="MaxWait">How long a requested pod may have to wait for its holder's turn.</param>
sealed record MovesPlanned(ImmutableArray<PlannedMove> Moves, string? Obstacle, TimeSpan MaxWait) : Reply;

/// <param name="To">The likely winner.</param>
/// <param name="StopsFirst">The pod ends before it starts there.</param>
sealed record PlannedMove(
    string Namespace, string Pod, string Uid, string From, string To, MoveCause Cause, string Why, bool StopsFirst);
