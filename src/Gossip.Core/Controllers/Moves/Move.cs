using System.Collections.Immutable;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;

namespace Gossip.Core.Moves;

enum MoveCause : byte
{
    /// <summary>The pod does not start on its node.</summary>
    Failing,

    /// <summary>It started long ago, and only its siblings got ready. It may be a standby, so it gets one trial elsewhere.</summary>
    NeverReady,

    /// <summary>Its domain has more pods than a hard spread constraint allows.</summary>
    Skew,

    /// <summary>The same, because concurrent decisions broke the constraint. See <see cref="SkewWatch"/>.</summary>
    BrokenSkew,

    /// <summary>Another node has at least two replicas fewer.</summary>
    Spread,

    /// <summary>Another node meets a preference that its own misses.</summary>
    Preference,

    Overload,

    /// <summary>Another node is much emptier. Only on request, and for pods that ask to be rebalanced.</summary>
    Uneven,

    /// <summary>A pending pod would fit in its place.</summary>
    Room,

    /// <summary>Its node is being drained.</summary>
    Drain,
}

static class MoveCauses
{
    public static bool IsFailure(this MoveCause cause) => cause is MoveCause.Failing or MoveCause.NeverReady;

    public static bool IsSkew(this MoveCause cause) => cause is MoveCause.Skew or MoveCause.BrokenSkew;

    /// <summary>Any node that can take the pod is better than its own.</summary>
    public static bool TakesAnyNode(this MoveCause cause) => cause.IsFailure() || cause.IsSkew() || cause == MoveCause.Drain;
}

/// <summary>A node as a place for one pod. The holder is shown without that pod, so that it competes like any other.</summary>
/// <param name="Facts">Its <see cref="NodeFacts.OfWorkload"/> is the number of the pod's siblings.</param>
/// <param name="InZone">The siblings in its zone.</param>
sealed record Site(NodeId Node, NodeFacts Facts, int InZone)
{
    /// <summary>What all its pods use. It is set only for the holder in a move for overload.</summary>
    public Load UseOfPods { get; init; }

    /// <summary>Its figures are from its bid, and so are exact.</summary>
    public bool HasBid { get; init; }
}

enum PlanKind : byte
{
    Automatic,

    /// <summary>For <c>gossip rebalance</c>, which also evens out smaller differences.</summary>
    Requested,

    /// <summary>A holder's own plan for the pods that such a plan has chosen.</summary>
    Approved,
}

/// <summary>A placed pod that some cause may move.</summary>
/// <param name="Use">What it uses now, or its forecast if only that is known.</param>
sealed record HeldPod(Slot Slot, Admission Placement, Mobility Mobility, Replicas Replicas, Load Use)
{
    public PodRun Run => Placement.Run;

    public PlanKind PlanKind { get; init; }

    public bool HasBudgetLeft => BudgetBook.Of(Slot).All(budget => budget.Status.DisruptionsAllowed > 0);

    public bool StopsFirst => Mobility.StopsFirst(Replicas);
}

/// <param name="Targets">The nodes that gossip shows as better than the holder, best first. Their bids decide.</param>
/// <param name="Why">For people.</param>
sealed record Move(HeldPod Pod, MoveCause Cause, Site Holder, ImmutableArray<Site> Targets, string Why)
{
    /// <summary>None of its targets has measured its load yet, so it cannot begin.</summary>
    public bool AwaitsFigures { get; init; }
}

/// <summary>Asks which pods of the cluster would move now under a policy. The response is <see cref="MovesPlanned"/>.</summary>
sealed record PlanMoves(MovePolicy Policy) : DisklessRequest
{
    /// <inheritdoc cref="MoveBoard.Uses"/>
    public IReadOnlyDictionary<NodeId, PresentUse>? Uses { get; init; }

    /// <summary>False leaves out the moves that only <see cref="PlanKind.Requested"/> has.</summary>
    public bool EvensOut { get; init; } = true;
}

/// <param name="Obstacle">Why no pod moves at the moment; null if pods may.</param>
/// <param name="MaxWait">How long a requested pod may have to wait for its holder's turn.</param>
sealed record MovesPlanned(ImmutableArray<PlannedMove> Moves, string? Obstacle, TimeSpan MaxWait) : Reply
{
    public ImmutableArray<SkippedPod> Skipped { get; init; } = [];
}

/// <summary>A pod that a plan did not consider, because it may not move.</summary>
sealed record SkippedPod(string Namespace, string Name, string Node, string Why);

/// <summary>Asks whether the mover may take a pod to another node. The response is <see cref="MoveExplained"/>.</summary>
sealed record ExplainMove(PodRun Run) : DisklessRequest;

/// <param name="WhyNot">Null if it moves once another node is better.</param>
sealed record MoveExplained(string? WhyNot) : Reply
{
    /// <summary>What would stop its move even on request; null for nothing.</summary>
    public string? WhyBlocked { get; init; }
}

/// <param name="SlotName">The name that its replacement will share with it, but for a suffix.</param>
/// <param name="To">The likely winner.</param>
/// <param name="StopsFirst">The pod ends before it starts there.</param>
sealed record PlannedMove(
    string Namespace, string Pod, string SlotName, string Uid, string From, string To, MoveCause Cause, string Why, bool StopsFirst);
