using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Disruption;

/// <summary>
/// Grants disruptions, one after another. Every budget has one keeper, the live successor of its uid's hash on the ring, as an
/// auction has its auctioneer; it alone ends runs that the budget guards, and what it ended it sees in its own tables
/// before it looks at the next, so two drains cannot both take the last disruption. (protocols/evictions.md)
/// </summary>
/// <remarks>Inputs: <see cref="EvictionAsk"/>. Outputs: <see cref="EvictionReply"/>, least epochs of slots.</remarks>
sealed class BudgetKeeper(
    NodeConfig config, SlotTable slots, BudgetBook budgets, IMemberList members, ITables tables, IRowWriter writer, Outbox outbox)
        : INodePart
{
    /// <summary>Ends that were granted and are on their way to the log, each with the budget that it takes one of; few.</summary>
    readonly List<(PodRun Run, Budget? Budget)> underWay = [];
    readonly Keepership keepership = new(config, members);

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.EvictionAsk];

    public void Start(Turn turn) => keepership.Start(turn);

    public void OnSynced(Turn turn) => keepership.OnSynced(turn);

    /// <summary>Who decides about a pod: the keeper of its budget, or anybody (this node) when it has none.</summary>
    public NodeId KeeperOf(Slot slot) => BudgetBook.Of(slot) is [var budget, ..] ? keepership.KeeperOf(budget.Uid) : members.Self;

    public void OnMessage(in Message message, Turn turn)
    {
        var ask = Codec.Read<EvictionAsk>(message.Body);
        var from = message.From;
        var run = ask.Run;
        foreach (var (ending, _) in underWay)
            if (ending == run) return; // asked again before the log has it: the answer comes
        var (verdict, why) = Decide(run, ask.Runs, turn.Now, out var takes);
        if (verdict != EvictionVerdict.Granted || ask.DryRun || slots.Find(run.Pod) is not { } slot || PodJudge.IsOver(slot, run.Epoch))
        {
            outbox.Send(from, new EvictionReply(ask.Number, run, verdict, why), turn);
            return;
        }
        var number = ask.Number;
        underWay.Add((run, takes));
        RunEnds.End(slot, run.Epoch, RunEnd.Evicted, slots.Runs, tables, writer, turn, (_, later) =>
        {
            underWay.RemoveAll(ending => ending.Run == run);
            outbox.Send(from, new EvictionReply(number, run, EvictionVerdict.Granted, ""), later);
        });
    }

    /// <param name="takes">The budget that has one disruption less by it.</param>
    (EvictionVerdict Verdict, string Why) Decide(PodRun run, bool runs, Now now, out Budget? takes)
    {
        takes = null;
        if (slots.Find(run.Pod) is not { } slot)
            return tables.Covers(run.Pod.Workload)
                ? (EvictionVerdict.Granted, "")
                : (EvictionVerdict.NotYet, "the node that tracks its disruption budget has not seen it yet");
        if (PodJudge.IsOver(slot, run.Epoch)) return (EvictionVerdict.Granted, "");
        if (IsSpare(slot, run)) return (EvictionVerdict.Granted, "");
        if (slot.GreatestEpoch < run.Epoch || runs && PodJudge.First(slot, members)?.Phase is not PodPhase.Running)
            return (EvictionVerdict.NotYet, "the node that tracks its disruption budget has not seen it running yet");
        var doubtful = BudgetBook.Of(slot) is [var guard] ? Doubtful(guard, slot, now.Monotonic) : 0;
        var judged = budgets.Judge(slot, doubtful);
        if (judged.Answer == DisruptionAnswer.Ambiguous) return (EvictionVerdict.Ambiguous, judged.Why);
        if (judged.Budget is not { } budget) return (EvictionVerdict.Granted, "");
        if (!keepership.Keeps(budget.Uid, now.Monotonic))
            return (EvictionVerdict.NotYet, $"the disruption budget {budget.Name.Name} has just moved to another node");
        if (!judged.IsAllowed) return (EvictionVerdict.Forbidden, judged.Why);
        if (judged.Counts) takes = budget;
        return (EvictionVerdict.Granted, "");
    }

    /// <summary>The new run of a move, which serves nobody yet. Budgets count the old one.</summary>
    bool IsSpare(Slot slot, PodRun run) => PodJudge.First(slot, members) is { } first
        && slot.Admissions.Any(other => other.Run == run && other.IsReplacing(first) && !other.IsReady);

    /// <summary>
    /// What is not to be counted upon: granted and not yet in the tables; or healthy by the word of a node that has only just come (back),
    /// whose rows may be old, or of one that cannot write that a pod has failed.
    /// </summary>
    int Doubtful(Budget budget, Slot leaving, Instant now)
    {
        // Pods on sick disks must not hold each other there.
        var leavesSickDisk = PodJudge.First(leaving, members) is { } first && members.Find(first.Node)!.Capacity.CannotWrite;
        var doubtful = 0;
        foreach (var (_, taken) in underWay)
            if (taken == budget) doubtful++;
        foreach (var member in members.All)
        {
            if (!keepership.IsDoubtful(member, now) && (leavesSickDisk || !member.Capacity.CannotWrite)) continue;
            foreach (var admission in slots.AdmissionsOf(member.Id))
                if (slots.Find(admission.Run.Pod) is { Budgets: { IsHealthy: true } share } slot && share.By.Contains(budget)
                    && PodJudge.First(slot, members)?.Uid == admission.Uid)
                    doubtful++;
        }
        return doubtful;
    }
}
