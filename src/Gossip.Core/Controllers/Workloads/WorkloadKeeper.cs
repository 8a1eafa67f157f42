using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Workloads;

/// <summary>
/// Sees to the objects that the ring gives to this node, so that each has one keeper: its rollout, the end of a Job, the ticks of a
/// CronJob. What the keeper decides is a fact in the tables, from which every node derives the same pods. (protocols/workloads.md)
/// </summary>
/// <remarks>Inputs: slots, objects and members that change, the timer WorkloadDue. Outputs: what each <see cref="IDuty"/> writes.</remarks>
sealed class WorkloadKeeper : INodePart, IMemberObserver, IRowObserver, ISlotObserver
{
    /// <summary>Changes that come together are looked at together.</summary>
    static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    /// <summary>A look goes over all pods of a workload, so a large one is looked at less often: 100,000 pods every 2.5 s.</summary>
    const int PodsPerPause = 2000;

    /// <summary>Until this node may decide.</summary>
    static readonly TimeSpan LookAgain = TimeSpan.FromSeconds(1);

    readonly SlotTable slots;
    readonly IMemberList members;
    readonly Keepership keepership;
    readonly OwnershipKeeper ownership;
    readonly IDuty[] duties;
    readonly Dictionary<Uid, Instant> due = []; // objects of this node, and when to look at them; looked up only
    readonly SortedSet<(Instant At, Uid Uid)> queue = []; // the same, the earliest first
    Instant? wakesAt;
    AuthorityState authority;

    public WorkloadKeeper(NodeConfig config, SlotTable slots, IMemberList members, ITables tables, IRowWriter writer, StartQuorum quorum)
    {
        this.slots = slots;
        this.members = members;
        keepership = new Keepership(config, members);
        var facts = new WorkloadFacts(slots, tables, writer);
        ownership = new OwnershipKeeper(slots, members, keepership, tables, writer);
        duties =
        [
            new RolloutDuty(slots.Objects, members, keepership, writer, facts, ownership),
            new JobDuty(slots, members, tables, writer, facts),
            new CronDuty(slots, members, writer, facts, quorum), new ClaimDuty(slots.Objects, members, writer),
            new PendingClaimDuty(slots.Objects, members, writer),
            new RejectedPodDuty(members, tables, writer), new LostRunDuty(config.Timings, slots, members, tables, writer),
        ];
    }

    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.WorkloadDue];

    public void Start(Turn turn)
    {
        keepership.Start(turn);
        TouchAll(turn);
    }

    public void OnSynced(Turn turn)
    {
        keepership.OnSynced(turn);
        TouchAll(turn);
    }

    public void OnRow(in RowChange change, Turn turn)
    {
        if (change.Kind == RowKind.Object) Touch(slots.Objects.Find(change.Uid), turn);
    }

    public void OnSlot(PodId pod, Turn turn)
    {
        var workload = slots.Objects.Find(pod.Workload);
        Touch(workload, turn);
        if (!slots.Ownership.IsEmpty)
            foreach (var adopter in slots.Ownership.AdoptersFrom(pod.Workload)) Touch(adopter, turn);
        // A CronJob may be waiting for this Job to end.
        if (workload is { End: not null } or { IsDeleting: true } && CronOwner.Of(workload) is { } cron)
            Touch(slots.Objects.Find(cron), turn);
    }

    /// <summary>What a node kept that is gone is somebody else's now.</summary>
    public void OnMember(in MemberChange change, Turn turn)
    {
        if (change.ChangesLiveness) TouchAll(turn);
    }

    public void OnClockStep(long step, Turn turn) => TouchAll(turn);

    public void OnTimer(NodeTimer timer, Turn turn)
    {
        if (turn.Monotonic >= wakesAt) wakesAt = null;
    }

    public void OnSettled(Turn turn)
    {
        // What a duty had to put off may be allowed now.
        if (authority != members.Authority.State) TouchAll(turn);
        authority = members.Authority.State;
        ownership.Look(turn);
        if (queue.Count == 0) return;
        if (queue.Min.At <= turn.Monotonic)
            foreach (var (_, uid) in queue.TakeWhile(one => one.At <= turn.Monotonic).ToArray()) Schedule(uid, Look(uid, turn));
        if (queue.Count == 0 || wakesAt <= queue.Min.At) return;
        var wake = queue.Min.At;
        wakesAt = wake;
        turn.Wake(new NodeTimer(NodeTimerKind.WorkloadDue), wake > turn.Monotonic ? wake - turn.Monotonic : TimeSpan.Zero);
    }

    void TouchAll(Turn turn)
    {
        foreach (var held in slots.Objects.WithoutInstances) Touch(held, turn);
    }

    void Touch(CatalogObject? changed, Turn turn)
    {
        if (changed is null || !HasDuties(changed) || keepership.KeeperOf(changed.Uid) != members.Self) return;
        var soon = turn.Monotonic + Pause * (1 + changed.Slots.Count / PodsPerPause);
        if (!due.TryGetValue(changed.Uid, out var at) || at > soon) Schedule(changed.Uid, soon);
    }

    /// <param name="at">Null for no further look.</param>
    void Schedule(Uid uid, Instant? at)
    {
        if (due.Remove(uid, out var before)) queue.Remove((before, uid));
        if (at is { } next) queue.Add((due[uid] = next, uid));
    }

    Instant? Look(Uid uid, Turn turn)
    {
        if (slots.Objects.Find(uid) is { IsDeleting: false, NameConflict: false } held && keepership.KeeperOf(uid) == members.Self)
            return keepership.Keeps(uid, turn.Monotonic) && !turn.Now.IsWallUncertain
                ? Perform(held, turn)
                : turn.Monotonic + LookAgain;
        foreach (var duty in duties) duty.Forget(uid);
        return null;
    }

    Instant? Perform(CatalogObject held, Turn turn)
    {
        Instant? next = null;
        foreach (var duty in duties)
            if (duty.IsFor(ObjectKinds.Of(held.Name)) && duty.Look(held, turn) is { } again && (next is null || again < next)) next = again;
        return next;
    }

    bool HasDuties(CatalogObject held)
    {
        var kind = ObjectKinds.Of(held.Name);
        foreach (var duty in duties)
            if (duty.IsFor(kind)) return true;
        return false;
    }
}
