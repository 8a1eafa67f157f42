using System.Globalization;
using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Workloads.Scaling;

/// <summary>
/// Runs the HorizontalPodAutoscalers that the ring gives to this node. Every 15 s it has the pods of each target measured, and writes the
/// replica count, as a user would. A cluster without autoscalers has no timer. (ALGORITHM.md, Workloads.)
/// </summary>
sealed class Autoscaler(NodeConfig config, SlotTable slots, IMemberList members, ITables tables, IRowWriter writer)
    : INodePart, IRowObserver, IReportObserver
{
    static readonly TimeSpan Period = TimeSpan.FromSeconds(15), Soon = TimeSpan.FromSeconds(1);

    readonly Keepership keepership = new(config, members);
    readonly WorkloadFacts facts = new(slots, tables, writer);
    readonly Dictionary<Uid, Watch> watches = []; // of every autoscaler, whoever runs it; looked up only
    readonly Dictionary<ulong, Watch> byNumber = []; // looked up only
    ulong numbers;

    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.AutoscalerDue];

    public void Start(Turn turn)
    {
        keepership.Start(turn);
        foreach (var held in slots.Objects.All.Where(IsAutoscaler)) Schedule(held.Uid, Soon, turn);
    }

    public void OnSynced(Turn turn) => keepership.OnSynced(turn);

    /// <summary>A new or changed spec takes effect within a second.</summary>
    public void OnRow(in RowChange change, Turn turn)
    {
        if (change.Kind != RowKind.Object || slots.Objects.Find(change.Uid) is not { } held || !IsAutoscaler(held)) return;
        var before = change.Before;
        if (!watches.ContainsKey(held.Uid) || held.Row.Cells.Any(cell => IsSpec(cell) && before?[cell.Field]?.Dot != cell.Dot))
            Schedule(held.Uid, Soon, turn);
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
        var isOwn = held is { IsDeleting: false, NameConflict: false } && OwnerOf(held.Uid) == members.Self;
        var isSettled = keepership.HasSettled(held.Uid, turn.Monotonic);
        var isWaiting = !isSettled || !MayScale(held);
        Schedule(held.Uid, isOwn && isWaiting ? Soon : Period, turn); // also in case the measurement never returns
        if (!isOwn || !MayScale(held)) watch.State = null;
        else if (isSettled)
            turn.AskHost(new UsageCall(watch.Number, [.. PodsOf(TargetOf(Read(held))).Select(pod => pod.Placed?.Run).OfType<PodRun>()]));
    }

    public void OnReport(PodReport report, Turn turn)
    {
        if (report is not UsageMeasured measured || !byNumber.TryGetValue(measured.Number, out var watch)) return;
        if (slots.Objects.Find(watch.Uid) is not { IsDeleting: false } held || OwnerOf(held.Uid) != members.Self) return;
        if (!MayScale(held)) return;
        Schedule(held.Uid, Period, turn); // a whole period after this change, as the policies count
        var (history, meter) = watch.State ??= (new ScalingHistory(), new PodMeter());
        meter.Take(measured, turn.Monotonic);
        var (terms, status) = (Read(held), new ScalingStatus(held.Json(ScalingStatus.Field), turn.Wall));
        var decision = new ScalingDecision(terms, status, history, meter, turn.Now);
        if (TargetOf(terms) is { } target)
        {
            var rival = slots.Objects.OfKind(held.Name.Kind, held.Name.Namespace)
                .FirstOrDefault(other => other != held && Read(other).Target == terms.Target);
            var current = WorkloadSpec.ReadReplicas(target.Json(Fields.Replicas));
            if (decision.Decide(current, PodsOf(target), rival?.Name.Name) is var next && next != current) Scale(target, next, turn);
        }
        else decision.FailToFind();
        if (status.ToBytes() is { } changed && !held.Birth.IsCopy) writer.Edit(held.Uid, [(ScalingStatus.Field, changed)], turn);
        if (decision.Event is { } happened) facts.Report(held.Uid, happened, turn);
    }

    /// <summary>A cut-off side sees only its own load. Even a count that it raises may be less than the other side's.</summary>
    bool MayScale(CatalogObject autoscaler) => members.Authority.MayDecideOn((TargetOf(Read(autoscaler)) ?? autoscaler).CreatedAt);

    void Scale(CatalogObject target, int replicas, Turn turn)
    {
        var count = Encoding.UTF8.GetBytes(replicas.ToString(CultureInfo.InvariantCulture));
        writer.Edit(target.Uid, [(Fields.Replicas, count), .. ScaleChoice.CellsFor(target, replicas, slots, turn.Monotonic)], turn);
    }

    /// <summary>
    /// In release 0.1.0 an API server runs an autoscaler if its hash with it is the least of all API servers'. Those stay its own. Every
    /// other autoscaler goes to the first node on the ring that has this controller.
    /// </summary>
    NodeId OwnerOf(Uid autoscaler)
    {
        bool IsOld(Member member) => !member.Supports(Protocol.Autoscalers) && member.Id != members.Self;
        Member[] live = [.. members.Live];
        var server = live.Where(member => member.Card.ApiUrl.Length > 0)
            .MinBy(member => StableHash.Mix(member.Id.Value, autoscaler.Birth.Writer.Value ^ autoscaler.Birth.Seq));
        return server is not null && IsOld(server) ? server.Id
            : live.Where(member => !IsOld(member)).MinBy(member => Chunk.Distance(Keepership.PointOf(autoscaler), member.Id))?.Id
                ?? members.Self;
    }

    CatalogObject? TargetOf(ScalingTerms terms) =>
        ObjectKinds.WorkloadOf(terms.Target) is { HasReplicas: true }
        && slots.Objects.Find(terms.Target) is { Spec.Template: not null } found ? found : null;

    ScaledPod[] PodsOf(CatalogObject? target) => target is null ? [] :
    [
        .. target.Slots.Where(slot => slot.Ownership is not { IsReleased: true }).Concat(slots.Ownership.PodsAdoptedBy(target))
            .Where(slot => slot is { IsDesired: true, Forbidden: null })
            .Select(slot => new ScaledPod(slot, PodJudge.First(slot, members))).Where(pod => pod.Placed is not { Status.HasEnded: true }),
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

    static ScalingTerms Read(CatalogObject autoscaler) => ScalingTerms.Read(autoscaler.Name.Namespace, autoscaler.Json);

    static bool IsAutoscaler(CatalogObject held) => ObjectKinds.Of(held.Name) is HorizontalPodAutoscalerKind;

    static bool IsSpec(Cell cell) => cell.Field.StartsWith("spec.", StringComparison.Ordinal);

    sealed class Watch(Uid uid)
    {
        public Uid Uid => uid;
        public ulong Number { get; set; }

        /// <summary>Null while another node runs it.</summary>
        public (ScalingHistory History, PodMeter Meter)? State { get; set; }
    }
}
