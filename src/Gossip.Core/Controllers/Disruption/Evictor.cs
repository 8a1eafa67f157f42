using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Disruption;

/// <summary>Runs once, when it is known what became of an eviction.</summary>
/// <param name="verdict">NotYet when nobody could decide in time: ask again later.</param>
delegate void EvictionDone(EvictionVerdict verdict, string why, Turn turn);

/// <summary>
/// This node's side of evictions that it was asked for: has the keeper of the pod's budget decide, asks again while it is
/// silent or cannot say yet, and gives up after two seconds, for whoever drains a node tries again anyway.
/// </summary>
/// <remarks>
/// Inputs: <see cref="EvictPod"/>, <see cref="EvictionReply"/>, the timer EvictionDue.
/// Outputs: <see cref="EvictionAsk"/>, <see cref="SurgeRequest"/>, <see cref="ReplaceRequest"/>, replies.
/// </remarks>
sealed class Evictor(SlotTable slots, IMemberList members, BudgetKeeper keeper, Outbox outbox) : INodePart
{
    const int TriesMost = 5;
    static readonly TimeSpan TryAgain = TimeSpan.FromMilliseconds(400);

    /// <summary>An eviction also ends the pod's replacement on the other side of a partition, once that heals.</summary>
    public bool MayMovePods => members.Authority.MayProceed;

    delegate void Sender(Inquiry inquiry, ulong number, Slot slot, Turn turn);

    sealed class Case
    {
        public required PodRun Run { get; init; }
        public required Sender Send { get; init; }
        public required EvictionDone Done { get; init; }
        public required Inquiry Inquiry { get; init; }
        public required string Why { get; set; }
    }

    readonly Dictionary<ulong, Case> open = []; // looked up only
    ulong numbers;

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.EvictionReply];

    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.EvictionDue];

    public ReadOnlySpan<Type> Questions => new[] { typeof(EvictPod) };

    public void OnQuestion(RequestId id, Request question, Turn turn)
    {
        var request = (EvictPod)question;
        if (slots.Runs.Find(request.Name.Namespace, request.Name.Name, turn.Monotonic) is not var (slot, placement, uid))
            turn.Reply(id, new Refused(RefusedBecause.NotFound, $"{request.Name} not found"));
        else if (request.Uid.Length > 0 && request.Uid != uid)
            turn.Reply(
                id, new Refused(
                    RefusedBecause.Conflict, $"the UID in the precondition ({request.Uid}) does not match the UID in record ({uid})"));
        else if (placement is null || !slot.IsDesired || placement.HasEnded || !slot.Counts(placement))
            turn.Reply(id, new Evicted(request.Name, null)); // nothing of it runs that anybody wants
        else if (request is { StartsFirst: true, DryRun: false } && CanStartFirst(slot, placement))
            Replace(placement, Respond, turn);
        else Evict(placement.Run, request.DryRun, Respond, turn);

        void Respond(EvictionVerdict verdict, string why, Turn later) => later.Reply(id, verdict switch
        {
            EvictionVerdict.Granted => new Evicted(request.Name, placement.Run),
            EvictionVerdict.Ambiguous or EvictionVerdict.Failed => new Refused(RefusedBecause.Invalid, why),
            EvictionVerdict.Forbidden => new Refused(RefusedBecause.Disrupted, why),
            _ => new Refused(RefusedBecause.Unavailable, why),
        });
    }

    /// <summary>Ends a run if its budget allows it; its pod is auctioned anew, and the node that had it holds back.</summary>
    public void Evict(PodRun run, bool dryRun, EvictionDone done, Turn turn) =>
        Open(run, "the node that tracks its disruption budget does not respond", done, turn, (inquiry, number, slot, later) =>
        {
            var runs = slot.Admissions.Any(admission => admission.Run == run && admission.Phase == PodPhase.Running);
            inquiry.Ask([keeper.KeeperOf(slot)], new EvictionAsk(number, run, runs, dryRun), later);
        });

    /// <summary>Asks whether a second run of the pod may start.</summary>
    public void RequestSurge(PodRun run, bool isDrain, EvictionDone done, Turn turn) =>
        Open(run, "the node that counts moves does not respond", done, turn, (inquiry, number, _, later) =>
            inquiry.Ask([SurgeController.NodeOf(members)], new SurgeRequest(number, run, isDrain), later));

    /// <summary>A move that has begun goes on while its node is away, since that may be only a restart.</summary>
    bool CanStartFirst(Slot slot, Admission placement) =>
        members.Find(placement.Node) is { HasPods: true } || slots.Runs.Active(slot).Any(run => run.IsReplacing(placement));

    /// <summary>Has the pod's node move it, and evicts it if that cannot be done.</summary>
    void Replace(Admission placement, EvictionDone done, Turn turn)
    {
        Open(placement.Run, "its node does not respond", OnResponse, turn, (inquiry, number, _, later) =>
            inquiry.Ask([placement.Node], new ReplaceRequest(number, placement.Run), later));

        void OnResponse(EvictionVerdict verdict, string why, Turn later)
        {
            if (verdict == EvictionVerdict.Forbidden) Evict(placement.Run, dryRun: false, Explaining(why), later);
            else done(verdict, why, later);
        }

        EvictionDone Explaining(string noSurge) => (verdict, why, later) =>
            done(verdict, verdict == EvictionVerdict.Forbidden ? $"{why}. It has to stop first, because {noSurge}" : why, later);
    }

    /// <param name="silence">What to report if no response comes.</param>
    void Open(PodRun run, string silence, EvictionDone done, Turn turn, Sender send)
    {
        var inquiry = new Inquiry(members, outbox, TryAgain, TriesMost);
        open.Add(++numbers, new Case { Run = run, Send = send, Done = done, Inquiry = inquiry, Why = silence });
        Ask(numbers, turn);
    }

    public void OnTimer(NodeTimer timer, Turn turn)
    {
        if (!open.TryGetValue(timer.Subject, out var waiting) || !waiting.Inquiry.IsWokenBy(timer)) return; // answered meanwhile
        if (waiting.Inquiry.IsGivenUp) End(timer.Subject, EvictionVerdict.NotYet, waiting.Why, turn);
        else Ask(timer.Subject, turn);
    }

    public void OnMessage(in Message message, Turn turn)
    {
        var reply = Codec.Read<EvictionReply>(message.Body);
        if (!open.TryGetValue(reply.Number, out var waiting) || waiting.Run != reply.Run) return; // answered before, or of another life
        if (reply.Verdict == EvictionVerdict.NotYet) waiting.Why = reply.Why;
        else End(reply.Number, reply.Verdict, reply.Why, turn);
    }

    void Ask(ulong number, Turn turn)
    {
        var waiting = open[number];
        if (slots.Find(waiting.Run.Pod) is not { } slot)
        {
            End(number, EvictionVerdict.Granted, "", turn);
            return;
        }
        waiting.Send(waiting.Inquiry, number, slot, turn);
        waiting.Inquiry.Wake(NodeTimerKind.EvictionDue, number, turn);
    }

    void End(ulong number, EvictionVerdict verdict, string why, Turn turn)
    {
        open.Remove(number, out var ended);
        ended!.Done(verdict, why, turn);
    }
}
