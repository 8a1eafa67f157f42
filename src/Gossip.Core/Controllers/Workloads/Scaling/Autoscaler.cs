using System.Globalization;
using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Core.Turns;

namespace Gossip.Core.Workloads.Scaling;

/// <summary>
/// Runs the HorizontalPodAutoscalers that the ring gives to this node. In each round it has the metrics of one read, and writes the
/// replica count, as a user would. A cluster without autoscalers has no timer. (protocols/workloads.md)
/// </summary>
sealed class Autoscaler(NodeConfig config, SlotTable slots, IMemberList members, ITables tables, IRowWriter writer)
    : INodePart, IRowObserver, IReportObserver
{
    static readonly TimeSpan Period = MetricSampler.Period, Soon = TimeSpan.FromSeconds(1);

    readonly Keepership keepership = new(config, members);
    readonly WorkloadFacts facts = new(slots, tables, writer);
    readonly Dictionary<Uid, Watch> watches = []; // of every autoscaler, whoever runs it; looked up only
    readonly Dictionary<ulong, Watch> byNumber = []; // looked up only
    ulong numbers;

    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.AutoscalerDue];

    public void Start(Turn turn)
    {
        keepership.Start(turn);
        foreach (var held in slots.Objects.WithoutInstances.Where(IsAutoscaler)) Schedule(held.Uid, Soon, turn);
    }

    public void OnSynced(Turn turn) => keepership.OnSynced(turn);

    /// <summary>A new or changed spec takes effect within a second.</summary>
    public void OnRow(in RowChange change, Turn turn)
    {
        if (change.Kind == RowKind.Object && slots.Objects.Find(change.Uid) is { } held && IsAutoscaler(held))
            OnAutoscaler(held, change.Before, turn);
    }

    void OnAutoscaler(CatalogObject held, Row? before, Turn turn)
    {
        watches.GetValueOrDefault(held.Uid)?.Terms = null;
        if (watches.ContainsKey(held.Uid) && !held.Row.Cells.Any(cell => IsSpec(cell) && before?[cell.Field]?.Dot != cell.Dot)) return;
        Schedule(held.Uid, Soon, turn);
        watches[held.Uid].Sampler?.Reset();
    }

    public void OnTimer(NodeTimer timer, Turn turn)
    {
        if (!byNumber.TryGetValue(timer.Subject, out var watch)) return;
        if (slots.Objects.Find(watch.Uid) is not { } held)
        {
            byNumber.Remove(timer.Subject);
            watches.Remove(watch.Uid);
            return;
        }
        var isOwn = held is { IsDeleting: false, NameConflict: false } && keepership.KeeperOf(held.Uid) == members.Self;
        var isSettled = keepership.HasSettled(held.Uid, turn.Monotonic);
        var isWaiting = !isSettled || !MayScale(held);
        Schedule(held.Uid, isOwn && isWaiting ? Soon : Period, turn); // also in case the measurement never returns
        if (!isOwn || !MayScale(held))
        {
            watch.History = null;
            watch.Sampler = null;
        }
        else if (isSettled) BeginRound(held, watch, turn);
    }

    public void OnReport(PodReport report, Turn turn)
    {
        if (report is not UsageMeasured measured || !byNumber.TryGetValue(measured.Number, out var watch)) return;
        if (slots.Objects.Find(watch.Uid) is not { IsDeleting: false } held || keepership.KeeperOf(held.Uid) != members.Self) return;
        if (MayScale(held)) EndRound(held, watch, measured, turn);
    }

    void BeginRound(CatalogObject held, Watch watch, Turn turn)
    {
        var terms = Read(held);
        if (TargetOf(terms) is not { IsAsleep: false } target)
        {
            EndRound(held, watch, new UsageMeasured(watch.Number, []), turn);
            return;
        }
        var selector = Selector.TryRead(target.Json("spec.selector"), out _)?.ToString() ?? "";
        watch.Sampler ??= new MetricSampler();
        turn.AskHost(watch.Sampler.Begin(watch.Number, terms, PodsOf(target), selector, turn.Monotonic));
    }

    void EndRound(CatalogObject held, Watch watch, UsageMeasured measured, Turn turn)
    {
        var terms = Read(held);
        Schedule(held.Uid, MetricSampler.PeriodOf(terms), turn); // a whole period after this change, as the policies count
        var status = new ScalingStatus(held.Json(ScalingStatus.Field), turn.Wall);
        var decision = Decide(held, watch, terms, status, measured, turn);
        // A write goes to every node, so between full rounds only a new replica count is recorded.
        if (watch.Sampler is { IsFullRound: false } && decision.Event is not { IsWarning: false }) return;
        if (status.ToBytes() is { } changed && !held.Birth.IsCopy) writer.Edit(held.Uid, [(ScalingStatus.Field, changed)], turn);
        if (decision.Event is { } happened) facts.Report(held.Uid, happened, turn);
    }

    ScalingDecision Decide(CatalogObject held, Watch watch, ScalingTerms terms, ScalingStatus status, UsageMeasured measured, Turn turn)
    {
        // The history outlasts a sleep. Otherwise a workload that is awake for less than the window would never shrink.
        var history = watch.History ??= new ScalingHistory();
        var target = TargetOf(terms);
        if (target is not { IsAsleep: false })
        {
            watch.Sampler = null;
            var idle = new ScalingDecision(terms, status, history, turn.Now);
            if (target is null) idle.FailToFind();
            else idle.LeaveAsleep(ReplicasOf(target));
            return idle;
        }
        var current = ReplicasOf(target);
        var pods = PodsOf(target);
        var results = watch.Sampler!.End(measured, terms, current, pods, turn.Now);

        // An outnumbered side may be only cut off, and its count would then shrink the majority's at the heal.
        watch.Floor = members.Authority.MayDecideOn(target.CreatedAt) ? null : Math.Min(watch.Floor ?? current, current);
        if (watch.Floor > terms.Min) terms = terms with { Min = Math.Min(watch.Floor.Value, terms.Max) };
        var decision = new ScalingDecision(terms, status, history, turn.Now)
        {
            IsFirst = !watch.Sampler.IsWarm,
            IsWaking = target.ServesOnDemand && (!watch.Sampler.IsWarm || !pods.Any(pod => pod.IsReady)),
        };
        var rival = slots.Objects.OfKind(held.Name.Kind, held.Name.Namespace)
            .FirstOrDefault(other => other != held && Read(other).Target == terms.Target);
        if (decision.Decide(current, results, rival?.Name.Name) is var next && next != current) Scale(target, next, turn);
        return decision;
    }

    static int ReplicasOf(CatalogObject target) => WorkloadSpec.ReadReplicas(target.Json(Fields.Replicas));

    /// <summary>A cut-off side sees only its own load. Even a count that it raises may be less than the other side's.</summary>
    bool MayScale(CatalogObject autoscaler) => members.Authority.MayProceedOn((TargetOf(Read(autoscaler)) ?? autoscaler).CreatedAt);

    void Scale(CatalogObject target, int replicas, Turn turn)
    {
        var count = Encoding.UTF8.GetBytes(replicas.ToString(CultureInfo.InvariantCulture));
        var choice = ScaleChoice.CellsFor(target, replicas, slots, turn.Monotonic);
        WriteRank.Of(members, turn.Now).Edit(target, [(Fields.Replicas, count), .. choice], writer, turn);
    }

    CatalogObject? TargetOf(ScalingTerms terms) =>
        ObjectKinds.WorkloadOf(terms.Target) is { HasReplicas: true }
        && slots.Objects.Find(terms.Target) is { Spec.Template: not null } found ? found : null;

    ScaledPod[] PodsOf(CatalogObject target) =>
    [
        .. target.Slots.Where(slot => slot.Ownership is not { IsReleased: true }).Concat(slots.Ownership.PodsAdoptedBy(target))
            .Where(slot => slot is { IsDesired: true, Forbidden: null })
            .Select(slot => new ScaledPod(slot, PodJudge.First(slot, members))).Where(pod => pod.Placed is not { HasEnded: true }),
    ];

    /// <summary>The new number makes the earlier timer, and a measurement that is under way, stale.</summary>
    void Schedule(Uid uid, TimeSpan after, Turn turn)
    {
        if (watches.TryGetValue(uid, out var watch))
        {
            byNumber.Remove(watch.Number);
            turn.Effects.Cancel(new NodeTimer(NodeTimerKind.AutoscalerDue, watch.Number));
        }
        else watches.Add(uid, watch = new Watch(uid));
        byNumber.Add(watch.Number = ++numbers, watch);
        turn.Wake(new NodeTimer(NodeTimerKind.AutoscalerDue, watch.Number), after);
    }

    /// <summary>Parsed once for each version, because every round looks for a rival among all of the namespace.</summary>
    ScalingTerms Read(CatalogObject autoscaler)
    {
        var watch = watches.GetValueOrDefault(autoscaler.Uid);
        var terms = watch?.Terms ?? ScalingTerms.Read(autoscaler.Name.Namespace, autoscaler.Json);
        watch?.Terms = terms;
        return terms;
    }

    static bool IsAutoscaler(CatalogObject held) => ObjectKinds.Of(held.Name) is HorizontalPodAutoscalerKind;

    static bool IsSpec(Cell cell) => cell.Field.StartsWith("spec.", StringComparison.Ordinal);

    sealed class Watch(Uid uid)
    {
        public Uid Uid => uid;
        public ulong Number { get; set; }
        public ScalingTerms? Terms { get; set; }

        /// <summary>Without a majority, the count at which this side began to scale; else null.</summary>
        public int? Floor { get; set; }

        /// <summary>Null while another node runs it.</summary>
        public ScalingHistory? History { get; set; }

        /// <summary>Null also while the target sleeps, or does not exist.</summary>
        public MetricSampler? Sampler { get; set; }
    }
}
