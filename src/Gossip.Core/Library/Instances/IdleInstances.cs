using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Instances;
using Gossip.Core.Turns;

namespace Gossip.Core.Instances;

/// <summary>
/// Wakes instances and puts them to sleep. A node adds itself to an instance's callers before its first request, and removes itself one
/// idle timeout after its last. The instance's host puts it to sleep when no live caller is left. These writes are ordered, so either
/// the host sees a new caller, or that caller sees the sleep and waits for the next run.
/// </summary>
sealed class IdleInstances(SlotTable slots, IMemberList members, InstanceWriter writer)
    : INodePart, IRowObserver, ISlotObserver, IMemberObserver
{
    /// <summary>Added to the timeout of an instance that is not ready, so that a slow start is not cut short.</summary>
    static readonly TimeSpan StartGrace = TimeSpan.FromSeconds(30);

    /// <summary>An instance that this node calls or hosts.</summary>
    sealed class Watch(InstanceId id)
    {
        public InstanceId Id => id;
        public int Requests { get; set; }
        public Instant? LastRequest { get; set; }

        /// <summary>The pod that this node may put to sleep, and since when the timeout counts.</summary>
        public (SlotKey Slot, Instant Since, bool WasReady)? Hosted { get; set; }

        /// <summary>Since when all callers are dead. Their requests may still be running.</summary>
        public Instant? Abandoned { get; set; }

        public Instant? TimerAt { get; set; }
        public bool IsWriting { get; set; }
        public bool PrefersSelf { get; set; }
    }

    readonly Dictionary<InstanceId, Watch> watches = [];
    readonly Dictionary<ulong, Watch> timers = []; // looked up only
    ulong lastTimer;
    bool isSynced;

    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.InstanceIdle];

    /// <summary>Called when <see cref="StaysAwake"/> may have changed after the row did.</summary>
    public Action<InstanceId, Turn>? Written { get; set; }

    InstanceCaller Self => new(members.Self, members.Find(members.Self)!.Incarnation.Boot);

    /// <param name="change">1 when a request begins, and -1 when it ends.</param>
    public void CountRequest(InstanceId id, int change, Instant at, Turn turn)
    {
        var watch = WatchOf(id);
        watch.Requests += change;
        if (watch.Requests == 0) watch.PrefersSelf = false;
        if (!(watch.LastRequest > at)) watch.LastRequest = at;
        Advance(watch, turn);
    }

    /// <summary>Until its requests have ended, a wake by this node asks for a run on this node.</summary>
    public void PreferSelf(InstanceId id) => WatchOf(id).PrefersSelf = true;

    public bool StaysAwake(Instance instance) => slots.Instances.IdleTimeoutOf(instance.Id.Set) is null
        || (watches.GetValueOrDefault(instance.Id) is { IsWriting: false } && instance.Callers.Contains(Self));

    public void OnSynced(Turn turn)
    {
        isSynced = true;
        WatchAll(turn);
    }

    public void OnRow(in RowChange change, Turn turn)
    {
        if (watches.Count + slots.Instances.Count == 0 || change.Kind != RowKind.Object) return;
        var birth = slots.Objects.Find(change.Uid)?.Birth ?? Catalog.TryReadBirth(change.After ?? change.Before!);
        if (birth is not { Name: var name }) return;
        if (InstanceSetKind.IsOf(name)) WatchAll(turn);
        else if (watches.Count > 0 && InstanceId.Of(name) is { } id && watches.TryGetValue(id, out var watch)) Advance(watch, turn);
    }

    public void OnSlot(PodId pod, Turn turn)
    {
        if (slots.Instances.Count == 0 || slots.Find(pod) is not { Instance.Id: var id }) return;
        if (slots.Instances.IdleTimeoutOf(id.Set) is not null) Advance(WatchOf(id), turn);
    }

    public void OnMember(in MemberChange change, Turn turn)
    {
        if (change.ChangesLiveness || change.Before?.Incarnation.Boot != change.After?.Incarnation.Boot) AdvanceAll(turn);
    }

    public void OnTimer(NodeTimer timer, Turn turn)
    {
        if (!timers.Remove(timer.Subject, out var watch) || watches.GetValueOrDefault(watch.Id) != watch) return;
        watch.TimerAt = null;
        Advance(watch, turn);
    }

    Watch WatchOf(InstanceId id) => watches.TryGetValue(id, out var watch) ? watch : watches[id] = new Watch(id);

    void WatchAll(Turn turn)
    {
        foreach (var slot in slots.Slots) OnSlot(slot.Id, turn);
        AdvanceAll(turn);
    }

    void AdvanceAll(Turn turn)
    {
        foreach (var watch in watches.Values.ToArray()) Advance(watch, turn);
    }

    void Advance(Watch watch, Turn turn)
    {
        if (watch.IsWriting || !isSynced) return;
        var instance = slots.Instances.Find(watch.Id);
        if (ReferenceEquals(instance, Decide(watch, instance, turn)))
        {
            if (watch is { Requests: 0, LastRequest: null, Hosted: null }) watches.Remove(watch.Id);
            return;
        }
        watch.IsWriting = true;
        writer.Write(watch.Id, DecideAgain, (_, later) =>
        {
            watch.IsWriting = false;
            Advance(watch, later);
            Written?.Invoke(watch.Id, later);
        });

        // The lock has brought the other nodes' writes.
        Instance? DecideAgain(Instance? latest, Turn now)
        {
            var next = Decide(watch, latest, now);
            if (latest is not { IsIdle: true } || next is not { IsIdle: false }) return next;
            return next with { Slot = writer.NextSlot(watch.Id.Set), PreferredHost = watch.PrefersSelf ? members.Self : NodeId.None };
        }
    }

    /// <summary>What the instance should be now. If time alone will change that, a timer is set.</summary>
    Instance? Decide(Watch watch, Instance? instance, Turn turn)
    {
        if (instance is null || slots.Instances.IdleTimeoutOf(instance.Id.Set) is not { } timeout)
        {
            watch.LastRequest = null;
            watch.Hosted = null;
            return instance;
        }
        TrackPod(watch, instance, turn.Monotonic);
        InstanceCaller[] others = [.. instance.Callers.Where(caller => caller.Node != members.Self && IsAlive(caller))];
        var isListed = instance.Callers.Contains(Self);
        watch.Abandoned = isListed || others.Length > 0 || instance.Callers.Length == 0 ? null : watch.Abandoned ?? turn.Monotonic;

        if (watch.Requests > 0 || !HasPassed(watch.LastRequest + timeout))
            return isListed && !instance.IsIdle ? instance
                : instance with { IsIdle = false, Callers = [.. instance.Callers.Where(IsKept), Self] };
        watch.LastRequest = null;
        if (isListed) return instance with { Callers = [.. instance.Callers.Where(IsKept)] };

        if (others.Length > 0 || watch.Hosted is not { } hosted) return instance;
        var idleAt = hosted.Since + timeout + (hosted.WasReady ? TimeSpan.Zero : StartGrace);
        return HasPassed(idleAt) && HasPassed(watch.Abandoned + timeout) ? instance with { IsIdle = true, Callers = [] } : instance;

        bool HasPassed(Instant? time)
        {
            if (time is not { } at || turn.Monotonic >= at) return true;
            if (watch.TimerAt <= at) return false;
            watch.TimerAt = at;
            timers.Add(++lastTimer, watch);
            turn.Wake(new NodeTimer(NodeTimerKind.InstanceIdle, lastTimer), at - turn.Monotonic);
            return false;
        }
    }

    /// <summary>A pod that fits nowhere is its auctioneer's to put to sleep.</summary>
    void TrackPod(Watch watch, Instance instance, Instant now)
    {
        var slot = slots.Instances.SlotOf(instance);
        var placement = slot is null ? null : PodJudge.First(slot, members);
        var node = placement?.Node ?? (slot?.LastRound is { } round && round.Winner == NodeId.None ? round.Auctioneer : NodeId.None);
        var isReady = placement is { IsReady: true };
        if (node != members.Self) watch.Hosted = null;
        else if (watch.Hosted is not { } known || known.Slot != instance.Slot || (isReady && !known.WasReady))
            watch.Hosted = (instance.Slot, now, isReady);
    }

    bool IsAlive(InstanceCaller caller) => members.Find(caller.Node) is { IsLive: true } member && member.Incarnation.Boot <= caller.Boot;

    /// <summary>One that only seems dead stays listed, or two callers with a broken link would keep removing each other.</summary>
    bool IsKept(InstanceCaller caller) =>
        caller.Node != members.Self && members.FindListed(caller.Node) is { State: not MemberState.Left };
}
