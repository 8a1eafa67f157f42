using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Turns;

namespace Gossip.Core.Tables;

/// <summary>
/// Removes the rows that a workload collects over its life: those of old templates, and those about nodes that are gone. It looks only at
/// workloads that changed. A Job keeps all its rows, because they say which completions must not run again.
/// </summary>
sealed class HistorySweeper(SlotTable slots, IMemberList members, Coordinator coordinator, IRowWriter writer)
    : INodePart, ISlotObserver, IMemberObserver
{
    static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    readonly RowRemover remover = new(writer);
    readonly HashSet<Uid> changed = []; // its order never matters
    bool hasSynced, looksAtAll = true;
    Instant next;

    public void OnSynced(Turn turn) => hasSynced = true;

    public void OnMember(in MemberChange change, Turn turn) =>
        looksAtAll |= change.After is not { IsLive: true } && change.Before?.State != change.After?.State;

    public void OnSlots(List<PodId> pods, Turn turn)
    {
        if (looksAtAll) return;
        foreach (var pod in pods) changed.Add(pod.Workload);
    }

    public void OnSettled(Turn turn)
    {
        if (turn.Monotonic < next) return;
        next = turn.Monotonic + Interval;
        var sweeps = hasSynced && members.Authority.MayDecide && coordinator.IsSelf;
        CatalogObject?[] workloads = !sweeps ? []
            : looksAtAll ? [.. slots.Objects.OfRole(KindRole.Workload)]
            : [.. changed.Select(slots.Objects.Find)];
        looksAtAll = !sweeps;
        changed.Clear();
        List<Uid> unneeded = [];
        foreach (var workload in workloads)
        {
            if (workload is not { Spec.Template: not null } || ObjectKinds.WorkloadOf(workload.Name) is not { RunsToEnd: false }) continue;
            var before = unneeded.Count;
            AddUnneeded(workload, unneeded);
            if (unneeded.Count > before) changed.Add(workload.Uid);
        }
        remover.Pass(unneeded, turn);
    }

    void AddUnneeded(CatalogObject workload, List<Uid> unneeded)
    {
        // The pods of a lot share a summary, which stays while any of them needs it.
        HashSet<Uid> summaries = [], needed = [];
        foreach (var (pod, facts) in slots.Garbage.PodsOf(workload.Uid, workload))
        {
            if (pod.IsNodeReport && IsGone(new NodeId(pod.Template))) unneeded.AddRange(facts.Rows);
            if (pod.Key == SlotKey.Whole) continue;
            var isPast = IsPast(workload, pod, facts);
            if (isPast && !NeedsFacts(workload, pod, facts)) unneeded.AddRange(facts.SlotRows);
            foreach (var summary in facts.Rounds)
            {
                summaries.Add(summary.Uid);
                // A live auctioneer reuses its own row.
                if (!isPast && (summary.Uid == facts.LastSummary!.Uid || IsLive(PodFacts.HeadOf(summary).Auctioneer)))
                    needed.Add(summary.Uid);
            }
        }
        unneeded.AddRange(summaries.Except(needed));
    }

    bool IsPast(CatalogObject workload, PodId pod, PodFacts facts) =>
        facts.Admissions.IsEmpty && slots.Find(pod) is null && !workload.Ownerships.ContainsKey(pod)
        && ObjectKinds.WorkloadOf(workload.Name) is not InstanceSetKind
        && (pod.Template != workload.Spec!.Template!.Hash || IsOfGoneNode(workload, pod));

    /// <summary>A rollback or a returning node brings the pod back. If it has run to its end, it must not run again.</summary>
    bool NeedsFacts(CatalogObject workload, PodId pod, PodFacts facts) =>
        workload.HasTemplate(pod.Template) && (facts.HasSucceeded || !IsOfGoneNode(workload, pod));

    bool IsOfGoneNode(CatalogObject workload, PodId pod) =>
        ObjectKinds.WorkloadOf(workload.Name) is { IsOnEveryNode: true } && IsGone(pod.Key.Node);

    bool IsGone(NodeId node) => members.FindListed(node) is null or { State: MemberState.Left };

    bool IsLive(NodeId node) => members.Find(node) is { IsLive: true };
}
