using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Jobs;
using Gossip.Core.Turns;

namespace Gossip.Core.Workloads;

/// <summary>Fails a pod that must not repeat, once its run was interrupted or its node is lost. Only the leading side does that.</summary>
sealed class LostRunDuty(NodeTimings timings, SlotTable slots, IMemberList members, ITables tables, IRowWriter writer) : IDuty
{
    static readonly TimeSpan LookAgain = TimeSpan.FromSeconds(1);

    readonly HashSet<Uid> writing = []; // looked up only
    readonly Dictionary<Uid, Instant> withdrawnSince = []; // by workload; looked up only

    /// <summary>By workload. Time in which no side could decide, as in an outage of the whole network, uses up no grace.</summary>
    readonly Dictionary<Uid, Instant> decidingSince = []; // looked up only

    public bool IsFor(ObjectKind kind) => kind is PodKind or JobKind;

    public void Forget(Uid uid)
    {
        writing.Remove(uid);
        withdrawnSince.Remove(uid);
        decidingSince.Remove(uid);
    }

    public Instant? Look(CatalogObject held, Turn turn)
    {
        var doubtful = held.Slots.Where(IsInDoubt).ToArray();
        if (doubtful.Length == 0)
        {
            withdrawnSince.Remove(held.Uid);
            decidingSince.Remove(held.Uid);
            return null;
        }
        var mayDecide = members.MayStart(WorkClass.NeverTwice) && members.Authority.State != AuthorityState.Returning;
        if (mayDecide) decidingSince.TryAdd(held.Uid, turn.Monotonic);
        else decidingSince.Remove(held.Uid);
        if (!mayDecide || writing.Contains(held.Uid)) return turn.Monotonic + LookAgain;
        foreach (var slot in doubtful)
        {
            var causes = slot.Begun.Select(run => CauseOf(run, slot, turn.Monotonic)).ToArray();
            if (causes.All(cause => cause is not null)) Fail(slot, slot.Begun[0], causes[0]!, turn);
        }
        return turn.Monotonic + LookAgain;
    }

    /// <summary>It has begun, and no live node has it or has seen it end.</summary>
    bool IsInDoubt(Slot slot) => slot is { Begun.IsEmpty: false, IsDesired: true, Succeeded: false, IsLost: false }
        && !slot.Begun.Any(run => !run.IsInterrupted && run.PlacementIn(slot) is { } placement
            && (placement.HasEnded || members.Find(placement.Node) is { IsLive: true }));

    /// <summary>Null while the run may go on.</summary>
    string? CauseOf(BegunRun run, Slot slot, Instant now)
    {
        if (run.IsInterrupted) return run.Birth.Says;
        var node = members.NameOf(run.Birth.Node);
        if (IsLost(run.Birth.Node, slot, now))
            return BegunRun.Cause(PodReasons.NodeLost, $"node {node} was lost, so the pod's outcome is unknown, and it must not run again");
        if (run.PlacementIn(slot) is not null || !tables.Covers(run.Placement)) return null;

        // A node that gives a pod up before its start says so, but that can arrive after the withdrawal.
        withdrawnSince.TryAdd(slot.Id.Workload, now);
        return now < withdrawnSince[slot.Id.Workload] + timings.Comeback
            ? null
            : BegunRun.Cause(PodReasons.NodeLost, $"node {node} no longer has the pod, and it must not run again");
    }

    /// <summary>A node whose process was stopped has left its pods running, as for an upgrade, and gets far longer.</summary>
    bool IsLost(NodeId node, Slot slot, Instant now)
    {
        var member = members.Find(node);
        var ownGrace = slot.Template.LossGrace;
        if (slots.Nodes.Answers(node, ownGrace ?? timings.RunOnceGrace, now)) return false;
        if (members.IsDeleted(node) || member is { State: MemberState.Left } or { IsShuttingDown: true }) return true;

        // After its own restart, this node does not know how a former peer went.
        var mayBeStopped = member is { State: MemberState.Away } || (member is null && members.Former?.Find(node) is not null);
        var grace = ownGrace ?? (mayBeStopped ? timings.RunOnceAwayGrace : timings.RunOnceGrace);
        return now >= decidingSince[slot.Id.Workload] + grace && (member is null || now >= member.Since + grace);
    }

    /// <summary>A Job's own rules may allow another run after a disruption.</summary>
    void Fail(Slot slot, BegunRun begun, string cause, Turn turn)
    {
        var run = begun.Birth.Run;
        var failure = new PodFailure($"{slot.Workload.Namespace}/{slot.NameOf(begun.ShownIn(slot))}", [], IsDisrupted: true);
        var (what, why) = JobPods.Judge(slots, run, failure, restarts: 0) ?? (AfterFailure.Stays, "");
        var failed = $"{Fields.FailedPrefix}{run.Epoch}";
        (string, ReadOnlyMemory<byte>) fact = what switch
        {
            AfterFailure.Again => (failed, PodFacts.Yes.ToArray()),
            AfterFailure.AgainUncounted => (failed, PodFacts.Uncounted.ToArray()),
            AfterFailure.FailsJob => (Fields.Lost, new CompletionLoss(IsOfJob: true, why).ToBytes()),
            _ => (Fields.Lost, new CompletionLoss(IsOfJob: false, cause).ToBytes()),
        };
        writing.Add(slot.Id.Workload);
        writer.Edit(RunEnds.RowOf(slot, tables, writer, turn), [fact], turn, (_, _) => writing.Remove(slot.Id.Workload));
    }
}
