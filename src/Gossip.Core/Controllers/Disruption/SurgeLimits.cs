using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Quotas;
using Gossip.Core.Tables.Rollouts;
using Gossip.Core.Turns;

namespace Gossip.Core.Disruption;

/// <summary>Whether a pod may get a second run, by its workload's <c>maxSurge</c>, its disruption budget and its quotas.</summary>
sealed class SurgeLimits(SlotTable slots, QuotaBook quotas, IMemberList members) : INodePart, ISlotObserver
{
    /// <summary>
    /// A run that is terminating counts for so long. A rollout does not count it at all, and an hour's grace must not hold up a drain.
    /// </summary>
    const long MaxTerminatingMilliseconds = 60_000;

    static readonly (EvictionVerdict, string) Granted = (EvictionVerdict.Granted, "");

    readonly HashSet<PodId> doubled = []; // only counted

    public void Start(Turn turn) => doubled.UnionWith(slots.Slots.Where(slot => slot.Admissions.Count > 1).Select(slot => slot.Id));

    public void OnSlot(PodId pod, Turn turn)
    {
        if (slots.Find(pod) is { Admissions.Count: > 1 }) doubled.Add(pod);
        else if (doubled.Count > 0) doubled.Remove(pod);
    }

    /// <summary>The tables show what became of the run's permit: a later run, or its own end.</summary>
    public bool HasSecondRun(PodRun run) =>
        slots.Find(run.Pod) is not { } slot || slots.Runs.Active(slot).ToArray() is not [var only] || only.Run != run;

    /// <param name="permitted">Runs whose second runs the tables do not show yet.</param>
    public (EvictionVerdict Verdict, string Why) Judge(PodRun run, bool isDrain, IEnumerable<PodRun> permitted, WallTime now)
    {
        if (HasSecondRun(run) || slots.Objects.Find(run.Pod.Workload) is not { } workload)
            return (EvictionVerdict.NotYet, "the node that counts moves has not seen it as it is yet");
        var slot = slots.Find(run.Pod)!;
        var promised = permitted.Select(other => slots.Find(other.Pod)!)
            .Where(other => other.Workload.Namespace == slot.Workload.Namespace).ToList();
        var moving = doubled.Select(slots.Find).OfType<Slot>()
            .Where(other => other.Workload.Namespace == slot.Workload.Namespace && PodsOf(other, now) > 1).Concat(promised).ToList();
        return BySurge(workload, promised, now) ?? ByBudget(slot, isDrain, moving) ?? ByQuota(slot, promised, moving.Count > 0) ?? Granted;
    }

    (EvictionVerdict, string)? BySurge(CatalogObject workload, List<Slot> promised, WallTime now)
    {
        var max = SurgeRules.MaxPods(workload);
        var pods = workload.Slots.Sum(slot => PodsOf(slot, now)) + promised.Count(slot => slot.Id.Workload == workload.Uid);
        if (pods < max) return null;
        var isRolloutStuck = workload.Slots.Count(slot => slot.IsDesired) >= max
            && (workload.Rollout?.Failed == workload.Spec?.Template?.Hash || RolloutRules.Of(workload).IsPaused);
        if (!isRolloutStuck) return (EvictionVerdict.Busy, "its workload has as many pods as maxSurge allows");
        var ready = workload.Slots.Count(slot => slot.IsDesired && PodJudge.First(slot, members) is { IsReady: true });
        return ready > 1
            ? (EvictionVerdict.Forbidden, "a paused or failed rollout takes up its maxSurge")
            : (EvictionVerdict.Failed, "it is the last ready pod, and a paused or failed rollout takes up maxSurge: finish or undo that");
    }

    (EvictionVerdict, string)? ByBudget(Slot slot, bool isDrain, List<Slot> moving)
    {
        // A pod that is not ready is what keeps its budget from allowing anything.
        if (!slot.Budgets.IsHealthy || BudgetBook.Of(slot) is not [var budget, ..] budgets) return null;
        if (budgets.Length > 1) return (EvictionVerdict.Forbidden, "it has more than one disruption budget");
        var status = budget.Status;

        // A budget that allows no disruption also forbids needless restarts. But a drain is needed, and its second run meets the budget.
        var isMet = status.CurrentHealthy >= status.DesiredHealthy && budget.Says.Problem.Length == 0;
        var allowed = Math.Max(status.DisruptionsAllowed, isDrain && isMet ? 1 : 0);
        if (moving.Count(other => BudgetBook.Of(other).Contains(budget)) < allowed) return null;
        return allowed == 0
            ? (EvictionVerdict.Forbidden, $"the disruption budget {budget.Name.Name} allows no disruption")
            : (EvictionVerdict.Busy, $"other pods of the disruption budget {budget.Name.Name} are moving");
    }

    (EvictionVerdict, string)? ByQuota(Slot slot, List<Slot> promised, bool areOthersMoving) =>
        quotas.WhyNoRoom(slot, promised) is { } why ? (areOthersMoving ? EvictionVerdict.Busy : EvictionVerdict.Forbidden, why) : null;

    int PodsOf(Slot slot, WallTime now)
    {
        var runs = slot.Admissions.Count(run => !run.HasEnded && members.Find(run.Node) is { IsLive: true } && IsCounted(run));
        return slot.IsDesired ? Math.Max(1, runs) : runs;

        bool IsCounted(Admission run)
        {
            if (slot.IsDesired && slot.Counts(run) || run.IsReady) return true;
            var unreadySince = Math.Max(run.Status.ReadySince.UnixMilliseconds, run.AdmittedAt.UnixMilliseconds);
            return now.UnixMilliseconds - unreadySince < MaxTerminatingMilliseconds;
        }
    }
}
