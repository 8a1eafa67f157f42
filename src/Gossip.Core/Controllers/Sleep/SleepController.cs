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
/// Puts idle workloads to sleep, and wakes them. Every node reports its own use and may wake a workload. Only the workload's ring owner
/// takes the other <see cref="SleepDecisions"/>. See docs/internals/protocols/sleep.md.
/// </summary>
/// <remarks>
/// Inputs: <see cref="TrafficSampled"/>, <see cref="WakeService"/>, <see cref="EvictSleepers"/>, the tables, and a timer that stops while
/// all are asleep. Outputs: <see cref="SleepState"/>, <see cref="KeptPlacements"/> and <see cref="UseReport"/>.
/// </remarks>
sealed class SleepController : INodePart, IMemberObserver, IRowObserver, ISlotObserver, IReportObserver
{
    static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(250);

    /// <summary>A node repeats its request four times a second while it holds a connection.</summary>
    static readonly TimeSpan CalledPortTimeout = TimeSpan.FromSeconds(3);

    readonly SlotTable slots;
    readonly ServiceBook services;
    readonly SleeperViews sleepers;
    readonly IMemberList members;
    readonly Replicator tables;
    readonly Keepership ring;
    readonly WorkloadFacts facts;
    readonly UseReports reports;
    readonly SleepObstacles obstacles;
    readonly SleepDecisions decisions;
    readonly MissingConfig missingConfig;
    readonly PlacementRecorder placements;
    readonly SortedSet<PodId> startingDependents = [];
    readonly Dictionary<Uid, LocalState> local = []; // looked up only
    readonly SortedSet<ObjectName> dueNow = [], dueAtTick = [];
    bool isTicking, isSynced;

    /// <summary>What this node remembers of one sleeper.</summary>
    sealed class LocalState
    {
        public Instant? UsedAt { get; set; }
        public UseReport? Drained { get; set; }
        public bool IsWriting { get; set; }
        public string? ReportedFailure { get; set; }
        public SortedDictionary<ushort, Instant> CalledAt { get; } = [];
    }

    public SleepController(
        NodeConfig config, SlotTable slots, ViewBuilder views, ServiceBook services, IMemberList members, Replicator tables)
    {
        this.slots = slots;
        this.services = services;
        sleepers = views.Sleepers;
        this.members = members;
        this.tables = tables;
        ring = new Keepership(config, members);
        facts = new WorkloadFacts(slots, tables, tables);
        reports = new UseReports(slots, members, tables, tables);
        missingConfig = new MissingConfig(slots.Objects, hasTokens: config.Credentials is not null);
        placements = new PlacementRecorder(slots, members, facts);
        obstacles = new SleepObstacles(slots.Objects, services, members, missingConfig);
        decisions = new SleepDecisions(members, reports, obstacles);
        sleepers.Changed = name => dueNow.Add(name);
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
            if (reports.Of(sleeper.Uid, members.Self) == UseReport.InUse) NoteUse(sleeper, turn);
        foreach (var own in slots.AdmissionsOf(members.Self)) WakeDependencies(own.Run.Pod, turn);
        ReviewAll(turn);
    }

    public void OnMember(in MemberChange change, Turn turn)
    {
        if (change.ChangesLiveness || change.Before?.Level != change.After?.Level) ReviewAll(turn);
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
        if (!sleepers.Index.IsEmpty) WakeDependencies(pod, turn);
        if (pod.Key != SlotKey.Whole || slots.Objects.Find(pod.Workload) is not { } workload) return;
        if (IdleTimeout.AppliesTo(workload.Name.Kind)) dueNow.Add(workload.Name);
        if (obstacles.TrackAffinity(workload.Uid)) ReviewAll(turn);
    }

    public void OnReport(PodReport report, Turn turn)
    {
        if (report is not TrafficSampled sample) return;
        foreach (var draining in sample.Routed.All.Where(one => one.State.Phase == SleepPhase.Draining))
        {
            if (slots.Objects.Find(draining.Uid) is null) continue;
            StateOf(draining.Uid).Drained = UseReport.Drained(draining.State);
            dueNow.Add(draining.Name);
        }

        // Only a held connection wakes a workload, and not what the kernel remembers of an earlier one.
        foreach (var sleeper in sample.Used.SelectMany(service => sleepers.Index.Behind(service)))
            if (sleeper.State.Phase != SleepPhase.Asleep) NoteUse(sleeper, turn);
    }

    public void OnQuestion(RequestId id, Request question, Turn turn)
    {
        if (question is WakeService wake) turn.Reply(id, Wake(wake, turn));
        else Evict(id, ((EvictSleepers)question).Node, turn);
    }

    WakeStatus Wake(WakeService request, Turn turn)
    {
        List<WakeFailure?> failures = [];
        var service = request.Service;
        if (!sleepers.Index.MaySleep(service)) failures.Add(new WakeFailure("Stopped", "it was deleted, or scaled to 0"));
        foreach (var sleeper in sleepers.Index.Behind(service))
        {
            NoteUse(sleeper, turn);
            foreach (var port in request.Ports) NoteCall(sleeper, TargetOf(service, port, sleeper), turn);
            failures.Add(FindFailure(sleeper, turn));
        }
        return new WakeStatus(failures.Contains(null) ? null : failures[0]);
    }

    ushort TargetOf(ObjectName service, ushort port, Sleeper sleeper) =>
        services.All.GetValueOrDefault(service) is { IsHeadless: false } spec
        && spec.Ports.FirstOrDefault(one => one.Protocol == PortProtocol.Tcp && one.Number == port) is { Number: > 0 } listed
            ? listed.On(sleeper.Template)
            : port;

    /// <summary>A pod of this node that has yet to start counts as a caller of all that it depends on.</summary>
    void WakeDependencies(PodId pod, Turn turn)
    {
        startingDependents.Remove(pod);
        if (slots.Find(pod) is not { IsDesired: true } slot || !StartOrder.AppliesTo(slot.Template)) return;
        if (!slot.Admissions.Any(run => run.Node == members.Self && slot.Counts(run) && run.Status.Phase == PodPhase.Pending)) return;
        foreach (var (workload, _) in StartOrder.Before(slot, slots.Objects))
        {
            if (sleepers.Index.Find(workload.Name) is not { } sleeper) continue;
            startingDependents.Add(pod);
            NoteUse(sleeper, turn);
            NoteCall(sleeper, CalledPorts.Any, turn);
        }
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
        foreach (var pod in startingDependents.ToArray()) WakeDependencies(pod, turn);
        if (obstacles.FindOlderNode(turn.Monotonic)) ReviewAll(turn);
    }

    public void OnSettled(Turn turn)
    {
        if (dueNow.Count == 0 || !isSynced) return;
        foreach (var name in dueNow)
            if (slots.Objects.Find(name) is { } workload && Reconcile(workload, turn)) dueAtTick.Add(name);
        dueNow.Clear();
        KeepTicking(turn);
    }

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
            if (!workload.Sleep.Placements.IsEmpty && OwnerOf(workload.Uid) == members.Self) placements.Revise(workload, turn);
            workload.RemovedConfig = null;
            Forget(workload.Uid);
            return false;
        }
        var state = StateOf(workload.Uid);
        var isInUse = turn.Monotonic < state.UsedAt + sleeper.Timeout;
        if (isInUse && workload.IsAsleep) Write(workload, workload.Sleep.Next(SleepPhase.Awake), turn);
        if (state.Drained != UseReport.Drained(workload.Sleep)) state.Drained = null;
        foreach (var (port, at) in state.CalledAt.ToArray())
            if (!isInUse || turn.Monotonic >= at + CalledPortTimeout) state.CalledAt.Remove(port);
        reports.Write(workload.Uid, members.Self, isInUse ? UseReport.InUse : state.Drained, turn, CalledPorts.Write(state.CalledAt.Keys));

        if (OwnerOf(workload.Uid) != members.Self)
        {
            decisions.Forget(workload.Uid);
            return isInUse;
        }
        if (!ring.HasSettled(workload.Uid, turn.Monotonic)) return true;
        reports.RemoveStale(workload.Uid, turn);
        if (decisions.Next(workload, sleeper, turn.Monotonic) is { } next) Write(workload, next, turn);
        else if (obstacles.OlderNode is not null) PublishMinEpoch(workload, turn);
        placements.Revise(workload, turn);
        return !workload.IsAsleep || !sleeper.Services.IsEmpty && missingConfig.IsAnyMissing(sleeper, turn.Monotonic);
    }

    /// <summary>An older node would not wake its share of the workloads, so it is skipped.</summary>
    NodeId OwnerOf(Uid workload)
    {
        if (obstacles.OlderNode is null) return ring.KeeperOf(workload);
        foreach (var member in members.Live)
            if (member.Supports(Protocol.Sleep)) return member.Id;
        return NodeId.None;
    }

    /// <summary>Older nodes read a minimum epoch only from a pod's own facts, and would start runs that others take for ended.</summary>
    void PublishMinEpoch(CatalogObject workload, Turn turn)
    {
        var state = StateOf(workload.Uid);
        var min = workload.Sleep.MinEpoch;
        if (state.IsWriting) return;
        foreach (var slot in workload.Slots.Where(slot => (slot.Facts?.Greatest(Fields.LeastEpoch)?.Generation ?? 0) < min.Value))
        {
            state.IsWriting = true;
            RunEnds.Raise(slot, min, RunEnd.Deleted, tables, tables, turn, (_, _) => state.IsWriting = false);
        }
    }

    void Write(CatalogObject workload, SleepState next, Turn turn)
    {
        var state = StateOf(workload.Uid);
        if (state.IsWriting) return;
        state.IsWriting = true;
        if (next.Phase == SleepPhase.Asleep) placements.Record(workload, next.MinEpoch, tables.Tick(turn.Now), turn);
        facts.Raise(workload.Uid, SleepState.Field, next.Generation, next.ToBytes(), turn, (_, _) =>
        {
            state.IsWriting = false;
            dueNow.Add(workload.Name); // the tables do not change if a later state has arrived meanwhile
        });
    }

    WakeFailure? FindFailure(Sleeper sleeper, Turn turn)
    {
        var failure = WakeFailure.Of(slots.Objects.Find(sleeper.Uid)!, slots.Objects, members, turn.Monotonic);
        var state = StateOf(sleeper.Uid);
        if (failure is not null && failure.Reason != state.ReportedFailure)
        {
            var message = $"Connections fail with {failure.Reason}: {failure.Message}";
            facts.Report(sleeper.Uid, new ControllerEvent(IsWarning: true, "FailedWake", message), turn);
            turn.Note(new NodeNote(NoteLevel.Warning, "FailedWake", $"{sleeper.Name.Namespace}/{sleeper.Name.Name}", message));
        }
        state.ReportedFailure = failure?.Reason;
        return failure;
    }

    void NoteUse(Sleeper sleeper, Turn turn)
    {
        var state = StateOf(sleeper.Uid);
        state.UsedAt = turn.Monotonic;
        state.Drained = null;
        dueNow.Add(sleeper.Name);
    }

    void NoteCall(Sleeper sleeper, ushort port, Turn turn)
    {
        var called = StateOf(sleeper.Uid).CalledAt;
        if (called.Count < StartCheckTerms.MaxPorts || called.ContainsKey(port)) called[port] = turn.Monotonic;
    }

    LocalState StateOf(Uid workload) => local.TryGetValue(workload, out var state) ? state : local[workload] = new LocalState();

    void Forget(Uid workload)
    {
        local.Remove(workload);
        decisions.Forget(workload);
        missingConfig.Forget(workload);
    }
}
