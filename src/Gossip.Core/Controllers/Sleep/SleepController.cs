using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Templates;
using Gossip.Core.Turns;
using Gossip.Core.View;
using Gossip.Core.Workloads;

namespace Gossip.Core.Sleep;

/// <summary>
/// Reconciles each sleeper when it is due. Every node reports its <see cref="LocalUse"/> and may wake a workload. Only the workload's
/// ring owner takes the other <see cref="SleepDecisions"/>. See internals/protocols/sleep.md.
/// </summary>
/// <remarks>
/// Inputs: <see cref="TrafficSampled"/>, <see cref="WakeService"/>, <see cref="EvictSleepers"/>, the tables, and a timer that stops while
/// all are asleep. Outputs: <see cref="SleepState"/>, <see cref="KeptPlacements"/> and <see cref="UseReport"/>.
/// </remarks>
sealed class SleepController : INodePart, IMemberObserver, IRowObserver, ISlotObserver, IReportObserver
{
    static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(250);

    readonly SlotTable slots;
    readonly SleeperViews sleepers;
    readonly IMemberList members;
    readonly Keepership ring;
    readonly UseReports reports;
    readonly SleepObstacles obstacles;
    readonly SleepDecisions decisions;
    readonly MissingConfig missingConfig;
    readonly PlacementRecorder placements;
    readonly LocalUse use;
    readonly WakeRequests wakes;
    readonly SleepStateWriter states;
    readonly SortedSet<ObjectName> dueNow = [], dueAtTick = [];
    bool isTicking, isSynced;

    public SleepController(
        NodeConfig config, SlotTable slots, ViewBuilder views, ServiceBook services, IMemberList members, Replicator tables)
    {
        this.slots = slots;
        sleepers = views.Sleepers;
        this.members = members;
        ring = new Keepership(config, members);
        var facts = new WorkloadFacts(slots, tables, tables);
        reports = new UseReports(slots, members, tables, tables);
        missingConfig = new MissingConfig(slots.Objects, hasTokens: config.Credentials is not null);
        placements = new PlacementRecorder(slots, members, facts);
        obstacles = new SleepObstacles(slots.Objects, services, members, missingConfig);
        decisions = new SleepDecisions(members, reports, obstacles);
        use = new LocalUse(slots.Objects, sleepers, members, reports, Review);
        wakes = new WakeRequests(slots, sleepers, services, members, facts, use);
        states = new SleepStateWriter(tables, facts, placements, Review);
        sleepers.Changed = Review;
    }

    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.SleepDue];
    public ReadOnlySpan<Type> Questions => new[] { typeof(WakeService), typeof(EvictSleepers) };

    public void Start(Turn turn)
    {
        ring.Start(turn);
        foreach (var workload in slots.Objects.OfRole(KindRole.Workload)) obstacles.TrackAffinity(workload.Uid);
    }

    public void OnSynced(Turn turn)
    {
        ring.OnSynced(turn);
        isSynced = true;

        // The time of the last use is not stored, so the timeout begins again.
        foreach (var sleeper in sleepers.Index.All.Where(one => one.State.Phase != SleepPhase.Asleep))
            if (reports.Of(sleeper.Uid, members.Self) == UseReport.InUse) use.NoteUse(sleeper, turn);
        foreach (var own in slots.AdmissionsOf(members.Self)) wakes.WakeDependencies(own.Run.Pod, turn);
        ReviewAll(turn);
    }

    public void OnMember(in MemberChange change, Turn turn)
    {
        if (change.ChangesLiveness) ReviewAll(turn);
    }

    public void OnRow(in RowChange change, Turn turn)
    {
        if (change.Kind != RowKind.Object) return;
        if (obstacles.TrackAffinity(change.Uid)) ReviewAll(turn);
        if (change.After is null) Forget(change.Uid);
        else if (slots.Objects.Find(change.Uid) is ({ IsAsleep: true } or { Sleep.Placements.IsEmpty: false }) and var workload)
            dueNow.Add(workload.Name);
        if (!sleepers.Index.IsEmpty && Catalog.TryReadBirth(change.After ?? change.Before!) is { } birth)
            OnObject(birth, change.Before, turn);
    }

    void OnObject(ObjectBirth changed, Row? before, Turn turn)
    {
        var role = ObjectKinds.RoleOf(changed.Name);
        if (role == KindRole.NodeSettings) ReviewAll(turn);
        if (role == KindRole.Claim)
            dueNow.UnionWith(
                from pod in slots.Objects.Sleeping.In(changed.Name.Namespace)
                where pod.Template.Volumes.Any(volume => volume is ClaimVolume claim && ClaimBook.NameOf(claim, pod) == changed.Name)
                select pod.Workload);
        if (!MissingConfig.IsConfig(changed.Name)) return;
        foreach (var sleeper in sleepers.Index.All.Where(one => one.Name.Namespace == changed.Name.Namespace))
            if (missingConfig.OnChanged(sleeper, changed, before, turn.Monotonic)) dueNow.Add(sleeper.Name);
    }

    /// <summary>A pod has changed, or a report, a state or a step of a rollout has arrived.</summary>
    public void OnSlot(PodId pod, Turn turn)
    {
        if (!sleepers.Index.IsEmpty) wakes.WakeDependencies(pod, turn);
        if (pod.Key != SlotKey.Whole || slots.Objects.Find(pod.Workload) is not { } workload) return;
        if (IdleTimeout.AppliesTo(workload.Name.Kind)) dueNow.Add(workload.Name);
        if (obstacles.TrackAffinity(workload.Uid)) ReviewAll(turn);
    }

    public void OnReport(PodReport report, Turn turn)
    {
        if (report is TrafficSampled sample) use.OnSample(sample, turn);
    }

    public void OnQuestion(RequestId id, Request question, Turn turn)
    {
        if (question is WakeService wake) turn.Reply(id, wakes.Wake(wake, turn));
        else Evict(id, ((EvictSleepers)question).Node, turn);
    }

    void Evict(RequestId id, string node, Turn turn)
    {
        var evicted = sleepers.Index.All.Where(sleeper => sleeper.HasPlacementOn(node)).ToArray();
        var left = evicted.Length;
        if (left == 0) turn.Reply(id, new SleepersEvicted());
        foreach (var sleeper in evicted)
            placements.Evict(slots.Objects.Find(sleeper.Uid)!, node, turn, (_, later) =>
            {
                if (--left == 0) later.Reply(id, new SleepersEvicted());
            });
    }

    public void OnTimer(NodeTimer timer, Turn turn)
    {
        isTicking = false;
        dueNow.UnionWith(dueAtTick);
        dueAtTick.Clear();
        wakes.RepeatForDependents(turn);
    }

    public void OnSettled(Turn turn)
    {
        if (dueNow.Count == 0 || !isSynced) return;
        foreach (var name in dueNow)
            if (slots.Objects.Find(name) is { } workload && Reconcile(workload, turn)) dueAtTick.Add(name);
        dueNow.Clear();
        KeepTicking(turn);
    }

    void Review(ObjectName workload) => dueNow.Add(workload);

    void ReviewAll(Turn turn)
    {
        if (sleepers.Index.IsEmpty) return;
        dueAtTick.UnionWith(sleepers.Index.All.Select(sleeper => sleeper.Name));
        KeepTicking(turn);
    }

    void KeepTicking(Turn turn)
    {
        if (isTicking || dueAtTick.Count == 0) return;
        isTicking = true;
        turn.Wake(new NodeTimer(NodeTimerKind.SleepDue), Tick);
    }

    /// <returns>Whether time alone may change the outcome.</returns>
    bool Reconcile(CatalogObject workload, Turn turn)
    {
        if (sleepers.Index.Find(workload.Name) is not { } sleeper)
        {
            reports.Write(workload.Uid, members.Self, null, turn);
            if (!workload.Sleep.Placements.IsEmpty && ring.KeeperOf(workload.Uid) == members.Self) placements.Revise(workload, turn);
            workload.RemovedConfig = null;
            Forget(workload.Uid);
            return false;
        }
        var isInUse = use.IsRecent(sleeper, turn.Monotonic);
        if (isInUse && workload.IsAsleep) states.Write(workload, workload.Sleep.Next(SleepPhase.Awake), turn);
        use.Report(workload, isInUse, turn);

        if (ring.KeeperOf(workload.Uid) != members.Self)
        {
            decisions.Forget(workload.Uid);
            return isInUse;
        }
        if (!ring.HasSettled(workload.Uid, turn.Monotonic)) return true;
        reports.RemoveStale(workload.Uid, turn);
        if (decisions.Next(workload, sleeper, turn.Monotonic) is { } next) states.Write(workload, next, turn);
        placements.Revise(workload, turn);
        return !workload.IsAsleep || !sleeper.Services.IsEmpty && missingConfig.IsAnyMissing(sleeper, turn.Monotonic);
    }

    void Forget(Uid workload)
    {
        use.Forget(workload);
        wakes.Forget(workload);
        states.Forget(workload);
        decisions.Forget(workload);
        missingConfig.Forget(workload);
    }
}
