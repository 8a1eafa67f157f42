using Gossip.Core.Disruption;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Moves;

/// <summary>
/// Starts the replacements of this node's pods for a drain. Whoever drains repeats its request until the pod has gone, and each response
/// says how far it is. So nothing is stored, and a drain that is interrupted begins no further move.
/// </summary>
/// <remarks>Inputs: <see cref="ReplaceRequest"/>, slots. Outputs: <see cref="EvictionReply"/>.</remarks>
sealed class DrainMover(SlotTable slots, IMemberList members, Outbox outbox, Func<Now, MoveBoard> newBoard, MoveAuction auction)
    : INodePart, ISlotObserver
{
    /// <summary>Nodes on which the replacement may fail before the fault is taken to be its own.</summary>
    const int MaxFailedNodes = 2;

    /// <summary>Auctions without a winner, after which the drain fails. One may fail only because gossip lags.</summary>
    const int MaxVainAuctions = 3;

    /// <summary>A drain that was silent for so long has ended, and the next one starts afresh.</summary>
    static readonly TimeSpan Memory = TimeSpan.FromSeconds(10);

    /// <summary>Covers the repeats of one request, should the response be lost.</summary>
    static readonly TimeSpan FailureMemory = TimeSpan.FromSeconds(1);

    /// <summary>For the second run's placement to arrive here, and between two attempts.</summary>
    static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>A pod that is to stop first has been evicted by then, unless its budget refuses that.</summary>
    static readonly TimeSpan EvictionTime = TimeSpan.FromSeconds(5);

    /// <summary>So many nodes' objections fit into a response.</summary>
    const int MaxObjections = 3;

    /// <summary>Where a pod that stops first is expected to go. Others must not count on that capacity too.</summary>
    sealed record Reservation(NodeId Node, Instant Until);

    sealed class Progress
    {
        public Instant ForgetAt { get; set; }
        public Instant NextAttempt { get; set; }
        public bool IsInAuction { get; set; }
        public bool MustStopFirst { get; set; }
        public bool HasFailed { get; set; }
        public int VainAuctions { get; set; }
        public List<NodeId> FailedOn { get; } = [];
        public string Failure { get; set; } = "";
        public string Status { get; set; } = "it waits for another node to take it";
    }

    readonly Dictionary<PodRun, Progress> pods = []; // looked up, and pruned in any order
    readonly Dictionary<PodRun, Reservation> reservations = []; // summed, and pruned in any order
    readonly Queue<PodRun> due = [];

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.ReplaceRequest];

    public void OnMessage(in Message message, Turn turn)
    {
        var request = Codec.Read<ReplaceRequest>(message.Body);
        var (verdict, why) = Advance(request.Run, turn.Monotonic);
        outbox.Send(message.From, new EvictionReply(request.Number, request.Run, verdict, why), turn);
    }

    /// <summary>A replacement that has failed says why only until it has ended, which may be before the next request.</summary>
    public void OnSlot(PodId pod, Turn turn)
    {
        if (pods.Count == 0 || slots.Find(pod) is not { } slot || OwnRun(slot) is not { } own) return;
        if (!pods.TryGetValue(own.Run, out var progress)) return;
        foreach (var run in slot.Admissions)
        {
            var isGivenUp = run.Status.Reason == PodReasons.MoveFailed || slot.FailedEpochs.Contains(run.Run.Epoch);
            if (!run.IsReplacing(own) || !isGivenUp || progress.FailedOn.Contains(run.Node)) continue;
            progress.FailedOn.Add(run.Node);
            progress.Failure = $"its replacement failed on {members.NameOf(run.Node)}"
                + (run.Status.Message.Length > 0 ? $": {run.Status.Message}" : "");
        }
    }

    public void OnSettled(Turn turn)
    {
        while (!auction.IsBusy && due.TryDequeue(out var run))
            if (pods.TryGetValue(run, out var progress)) Attempt(run, progress, turn);
    }

    (EvictionVerdict Verdict, string Why) Advance(PodRun run, Instant now)
    {
        foreach (var (known, old) in pods)
            if (now >= old.ForgetAt && !old.IsInAuction) pods.Remove(known);
        if (slots.Find(run.Pod) is not { } slot || OwnRun(slot)?.Run != run) return (EvictionVerdict.Granted, "");
        if (!pods.TryGetValue(run, out var progress)) pods[run] = progress = new Progress();
        if (progress.HasFailed)
        {
            if (now + FailureMemory < progress.ForgetAt) progress.ForgetAt = now + FailureMemory;
            return (EvictionVerdict.Failed, progress.Failure);
        }
        progress.ForgetAt = now + Memory;
        if (slots.Runs.Active(slot).FirstOrDefault(other => other.Run.Epoch > run.Epoch) is { } next)
            return (EvictionVerdict.NotYet, $"its replacement {slot.NameOf(next)} is starting on {members.NameOf(next.Node)}"
                + (next.Status.Message.Length > 0 ? $": {next.Status.Message}" : ""));

        // If its budget then refuses the eviction, a move may become possible later.
        if (!progress.IsInAuction && now >= progress.NextAttempt)
        {
            progress.IsInAuction = true;
            due.Enqueue(run);
        }
        return (progress.MustStopFirst ? EvictionVerdict.Forbidden : EvictionVerdict.NotYet, progress.Status);
    }

    void Attempt(PodRun run, Progress progress, Turn turn)
    {
        var board = BoardFor(run, turn.Now);
        if (slots.Find(run.Pod) is not { } slot || OwnRun(slot) is not { } own || board.Hold(slot, own) is not { } pod)
            End(progress, MoveResult.Postponed, "another of its runs is still terminating", turn);
        else if (slot.IsPinned && slot.Home == members.Self && IsRunning(pod) && !HasEnded(pod))
            End(progress, MoveResult.Failed, "its volumes are on this node", turn);
        else if (progress.FailedOn.Count == 0 && WhyStranded(board, pod, turn) is { } cause)
            End(progress, MoveResult.NoWinner, cause, turn);
        else if (MoveRules.WhyNot(MoveCause.Drain, pod, MovePolicy.All) is { } why) End(progress, MoveResult.Forbidden, why, turn);
        else if (progress.FailedOn.Count < MaxFailedNodes && board.Find(MoveCause.Drain, pod, progress.FailedOn) is { } move)
            auction.Begin(move, (result, reason, later) => End(progress, result, reason, later), turn);
        else End(progress, progress.FailedOn.Count > 0 ? MoveResult.Forbidden : MoveResult.NoWinner, "no other node can take it", turn);
    }

    static bool IsRunning(HeldPod pod) => pod.Slot.IsDesired && pod.Placement.Phase == PodPhase.Running;

    /// <summary>A Compose service or a unit stays in the phase Running after its end. Evicting it stops nothing.</summary>
    static bool HasEnded(HeldPod pod) =>
        RestartAnnotations.Remains(pod.Slot.Template.Annotations) && pod.Placement.Status.Containers is { IsEmpty: false } containers
        && containers.All(container => container.Stage == ContainerStage.Terminated);

    /// <summary>The cluster as it will be once the other pods that stop first have been placed.</summary>
    MoveBoard BoardFor(PodRun run, Now now)
    {
        var board = newBoard(now);
        reservations.Remove(run);
        foreach (var (other, reservation) in reservations)
        {
            var isDue = now.Monotonic < reservation.Until && members.Find(reservation.Node) is not null;
            if (isDue && slots.Find(other.Pod) is { } slot && slot.GreatestEpoch <= other.Epoch) board.Reserve(reservation.Node, slot);
            else reservations.Remove(other);
        }
        return board;
    }

    /// <summary>Why the pod would stay down if it stopped now. If it would not, its next node's capacity is reserved.</summary>
    string? WhyStranded(MoveBoard board, HeldPod pod, Turn turn)
    {
        // A pod that has a home, or names its node, starts there again.
        if (!IsRunning(pod) || pod.Slot.Home is not null || pod.Slot.Template.NamesNode) return null;
        List<string> objections = [];
        if (board.FindSuccessor(pod, objections) is { } node)
        {
            reservations[pod.Run] = new Reservation(node, turn.Monotonic + pod.Slot.Template.TerminationGrace + Memory);
            return null;
        }
        if (HasEnded(pod)) return null;
        if (objections.Count == 0) return "there is no other node";
        return $"no other node can take it ({string.Join("; ", objections.Take(MaxObjections))})";
    }

    static void End(Progress progress, MoveResult result, string why, Turn turn)
    {
        progress.IsInAuction = false;
        if (why.Length > 0) progress.Status = why;
        progress.VainAuctions = result == MoveResult.NoWinner ? progress.VainAuctions + 1 : 0;
        var isStranded = progress.VainAuctions >= MaxVainAuctions;
        var hasFailedElsewhere = progress.FailedOn.Count > 0;
        if (result == MoveResult.Failed || isStranded && !hasFailedElsewhere) progress.Failure = why;

        // Without a node for it, or once a replacement has failed, stopping the pod would turn maintenance into an outage.
        progress.HasFailed = result == MoveResult.Failed || isStranded || result == MoveResult.Forbidden && hasFailedElsewhere;
        progress.MustStopFirst = result == MoveResult.Forbidden && !progress.HasFailed;
        progress.NextAttempt = turn.Monotonic + (progress.MustStopFirst ? EvictionTime : Pause);
    }

    Admission? OwnRun(Slot slot) => slots.Runs.Active(slot).FirstOrDefault(run => run.Node == members.Self);
}
