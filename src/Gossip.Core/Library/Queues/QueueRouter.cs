using Gossip.Core.Groups;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Scheduling;
using Gossip.Core.Tables;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Queues;

/// <summary>
/// Routes messages and requests to the queues that this node has a part in. Inputs only change state; <see cref="LocalQueue.Flush"/>
/// then writes and sends in batches. A node without queues sets no timer and sends nothing.
/// </summary>
sealed class QueueRouter : INodePart, IMemberObserver, ISlotObserver
{
    static readonly Type[] requests =
    [
        typeof(ServeQueue), typeof(EndRun), typeof(CallQueue), typeof(AbandonCall), typeof(HandOverQueues), typeof(CountItemsLeft),
        typeof(ServeWaitingCallers), typeof(ItemsWritten), typeof(BeginIsolation), typeof(EndIsolation), typeof(LimitRuns),
    ];

    /// <summary>Opening a queue pushes to its other homes. If each forgot it at once, they would push to each other for ever.</summary>
    static readonly TimeSpan KeepUnused = TimeSpan.FromSeconds(30);

    readonly QueueHost host;
    readonly Catalog objects;
    readonly Replicator replicator;
    readonly Dictionary<string, LocalQueue> queues = new(StringComparer.Ordinal);
    readonly List<RequestId> handovers = [];
    ulong placedAt;
    bool hasMoved;

    public QueueRouter(
        NodeConfig config, IMemberList members, GroupAuction auction, JobLoad load, Catalog objects, Replicator replicator,
        IItemStore? items, Outbox outbox)
    {
        this.objects = objects;
        this.replicator = replicator;
        var random = new RandomStream(StableHash.Mix(config.Seed, outbox.Boot)).For("queues");
        host = new QueueHost(members, replicator.Own, outbox, random, HeldBytes)
        {
            Timings = config.Timings,
            KnownPeers = replicator.Peers,
            Auction = auction,
            Load = load,
            SpecOf = queue => queue == ScheduleQueue.Name ? ScheduleQueue.Spec : QueueSpec.Of(queue, objects),
            IsPaused = queue => QueuePause.Of(queue, objects),
            IsSettledLoss = member => SettledLosses.IsSettled(member, objects),
            IsCatchingUp = () => replicator.IsCatchingUp,
            Items = items,
            MemoryBytes = config.QueueMemory,
        };
    }

    public Isolation Isolation => host.Isolation;

    public QueueReach Reach => field ??= new QueueReach(host);

    public ReadOnlySpan<MessageKind> Messages =>
    [
        MessageKind.QueueCalls, MessageKind.QueueResults, MessageKind.QueuePull, MessageKind.QueueGrant,
        MessageKind.QueuePush, MessageKind.QueuePushAck, MessageKind.QueueProbe, MessageKind.QueueDrained,
        MessageKind.QueueOffer, MessageKind.QueueInventory, MessageKind.RejoinReport,
    ];

    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.QueueDue];

    public ReadOnlySpan<Type> Questions => requests;

    /// <summary>The earliest time after <paramref name="now"/> at which a waiting item on this host becomes due.</summary>
    public WallTime? NextDue(WallTime now) => queues.Values
        .Select(queue => queue.Replica.Store.Index.Delayed.FirstOrDefault(entry => entry.Due > now.UnixMilliseconds)?.Due)
        .Concat(queues.Values.Select(queue => queue.Replica.Owner?.RateLimitedUntil))
        .Min() is { } due ? new WallTime(due) : null;

    public QueueStore? StoreOf(string queue) => queues.GetValueOrDefault(queue)?.Replica.Store;

    /// <summary>A queue of which a home has yet to get this host's items; null if there is none.</summary>
    public string? FindCopying() =>
        queues.Values.FirstOrDefault(queue => queue.Replica.Store.HasItems && queue.Replica.IsCopying)?.Name;

    public QueuePlacement PlacementOf(string queue) => QueuePlacement.Of(queue, host);

    /// <summary>The queues that this host has a handler for or items of, by name.</summary>
    public IEnumerable<QueueInfo> List() => queues.Values.Where(queue => queue.Name != ScheduleQueue.Name)
        .Where(queue => queue.Worker is not null || !queue.Replica.Store.IsEmpty || queue.Replica.Owner is { IsIdle: false })
        .OrderBy(queue => queue.Name, StringComparer.Ordinal).Select(queue => queue.Describe());

    public void Start(Turn turn)
    {
        foreach (var (key, record) in host.Records.Held)
        {
            if (QueueStore.QueueOf(key) is not { } name) continue;
            if (!queues.TryGetValue(name, out var queue)) queues[name] = queue = new LocalQueue(name, host);
            try
            {
                queue.Replica.Store.Load(key, record, turn.Wall);
            }
            catch (Exception malformed) when (Codec.IsMalformed(malformed))
            {
                turn.Note(new NodeNote(
                    NoteLevel.Warning, "QueueItemUnreadable", key, "the record is kept but not used. A newer release may have written it"));
            }
        }
        foreach (var name in host.Items?.Queues ?? [])
        {
            if (!queues.TryGetValue(name, out var queue)) queues[name] = queue = new LocalQueue(name, host);
            queue.Replica.Store.Rows.Open();
        }
        if (host.Items is { } items) host.Pager.Start(items, turn);
        host.Rejoin.Start(hasItems: queues.Count > 0, turn);
        if (!replicator.IsDamaged) host.SlowSyncAt = turn.Monotonic + (2 * host.Timings.SyncWait);
        hasMoved = queues.Count > 0;
    }

    public void OnClockStep(long step, Turn turn)
    {
        foreach (var queue in queues.Values) queue.Replica.Store.Reindex(turn.Wall);
        host.Pager.OnClockStep(hasRows: host.Pager.IsWriting || queues.Values.Any(queue => !queue.Replica.Store.Rows.IsEmpty));
        if (queues.Count > 0) host.FlushSoon(turn);
    }

    public void OnSynced(Turn turn)
    {
        host.HasSynced = true;
        if (queues.Count > 0) host.FlushSoon(turn);
    }

    public void OnStop(Turn turn) => host.IsStopping = hasMoved = true;

    public void OnLeave(Turn turn) => OnStop(turn);

    public void OnMember(in MemberChange change, Turn turn)
    {
        Reach.OnMember(change, turn.Monotonic);
        if (queues.Count == 0) return;
        if (change is not { Before: { } before, After: { } after } || change.Node != host.Members.Self) return;
        // This node has refuted a suspicion or its death.
        if (before.Incarnation != after.Incarnation) RestartTakeovers(turn);

        var hasBegunToStop = after.Capacity.IsStopping && !before.Capacity.IsStopping;
        var hasJustStarted = after.Capacity.HasStarted && !before.Capacity.HasStarted;
        if (hasBegunToStop || hasJustStarted) host.Announce(after.Capacity, turn);
    }

    public void OnConfig(ObjectName config, Turn turn) =>
        hasMoved |= (QueueSpec.QueueOf(config) ?? QueuePause.QueueOf(config)) is { } name && queues.ContainsKey(name);

    public void OnSettled(Turn turn)
    {
        if (!hasMoved && placedAt == host.Auction.Version) return;
        (hasMoved, placedAt) = (false, host.Auction.Version);
        foreach (var queue in queues.Values) queue.Place(turn);
        if (queues.Count > 0) host.FlushSoon(turn);
    }

    public void OnTimer(NodeTimer timer, Turn turn)
    {
        if (host.WasPaused(turn)) RestartTakeovers(turn);
        if (!host.OnTimer(timer)) return;
        if (queues.Count > 0) AdvanceRejoin(turn);
        host.Isolation.Flush(turn);
        host.Budget.Divide(turn.Monotonic);
        foreach (var queue in queues.Values)
        {
            queue.Flush(turn);
            if (queue.IsUnused && turn.Monotonic >= queue.OpenedAt + KeepUnused) queues.Remove(queue.Name);
        }
        MakeOwnCalls(turn);
        if (queues.Count == 0 && host.Rejoin.IsCurrent) host.Rejoin.OnLastQueueClosed(turn);
        host.Pager.Flush(queues.Values, turn);
        if (handovers.Count > 0) FinishHandover(turn);
    }

    public void OnQuestion(RequestId id, Request question, Turn turn)
    {
        switch (question)
        {
            case CallQueue call:
                Open(call.Queue, turn).Client.Call(id, call, turn);
                break;
            case HandOverQueues:
                host.Rejoin.OnHandover(turn);
                handovers.Add(id);
                FinishHandover(turn);
                break;
            case CountItemsLeft:
                var left = queues.Values.Select(one => one.Replica.CountLeft()).ToArray();
                turn.Reply(id, new ItemsLeft(left.Sum(one => one.Unsent), left.Sum(one => one.WithoutHost)));
                return;
            case BeginIsolation begin:
                host.Isolation.Begin(begin.Token, Isolation.DefaultDrain, (_, later) => later.Reply(id, QueueAccepted.Instance), turn);
                return;
            case EndIsolation end:
                host.Isolation.End(end.Token, turn);
                break;
            case ItemsWritten written:
                host.Pager.OnWritten(written.Error, queues.Values, turn);
                break;
            case ServeWaitingCallers callers:
                host.ServesWaitingCallers = callers.IsOn;
                break;
            case LimitRuns limit:
                host.Budget.MaxRuns = limit.Max;
                break;
            case ServeQueue serve:
                var queue = Open(serve.Queue, turn);
                queue.Serve(serve);
                queue.Place(turn);
                break;
            case EndRun end:
                queues.GetValueOrDefault(end.Queue)?.Worker?.OnEnded(end.Report, turn);
                break;
            case AbandonCall { Request: var call }:
                queues.GetValueOrDefault(call.Queue)?.Client.Abandon(call, turn);
                break;
        }
        if (question is not (CallQueue or HandOverQueues)) turn.Reply(id, QueueAccepted.Instance);
        if (queues.Count > 0) host.FlushSoon(turn);
    }

    public void OnMessage(in Message message, Turn turn)
    {
        if (host.WasPaused(turn)) RestartTakeovers(turn);
        var sender = message.Sender;
        switch (message.Kind)
        {
            case MessageKind.QueueCalls:
                var (name, calls) = Codec.Read<QueueCalls>(message.Body);
                if (Open(name, turn).Replica.Owner is { } owner) owner.OnCalls(sender, calls, turn);
                else host.Send(sender, new QueueResults(name, Array.ConvertAll(calls, NotOwner)), turn);
                break;
            case MessageKind.QueueResults:
                var results = Codec.Read<QueueResults>(message.Body);
                queues.GetValueOrDefault(results.Queue)?.Client.OnResults(results.Results, turn);
                break;
            case MessageKind.QueuePull:
                var pull = Codec.Read<QueuePull>(message.Body);
                Open(pull.Queue, turn).Replica.Owner?.OnPull(sender, pull, turn);
                break;
            case MessageKind.QueueGrant:
                var grant = Codec.Read<QueueGrant>(message.Body);
                queues.GetValueOrDefault(grant.Queue)?.Worker?.OnGrant(sender, grant, turn);
                break;
            case MessageKind.QueuePush:
                var push = Codec.Read<QueuePush>(message.Body);
                Open(push.Queue, turn).Replica.OnPush(sender, push, turn);
                break;
            case MessageKind.QueuePushAck:
                var ack = Codec.Read<QueuePushAck>(message.Body);
                if (ack.Tenure == 0 && host.Members.Find(sender) is { Capacity.HasStarted: false }) SendOptions(ack.Queue, sender, turn);
                queues.GetValueOrDefault(ack.Queue)?.Replica.OnAck(sender, ack, turn);
                break;
            case MessageKind.QueueProbe:
                OnProbe(sender, Codec.Read<QueueProbe>(message.Body), turn);
                break;
            case MessageKind.QueueOffer:
                var offer = Codec.Read<QueueOffer>(message.Body);
                Open(offer.Queue, turn).Replica.OnOffer(sender, offer, turn);
                break;
            case MessageKind.QueueInventory:
                var inventory = Codec.Read<QueueInventory>(message.Body);
                queues.GetValueOrDefault(inventory.Queue)?.Replica.OnInventory(sender, inventory);
                break;
            case MessageKind.RejoinReport:
                host.Rejoin.OnReport(sender, Codec.Read<RejoinReport>(message.Body), turn);
                break;
            case MessageKind.QueueDrained:
                var drained = Codec.Read<QueueDrained>(message.Body);
                queues.GetValueOrDefault(drained.Queue)?.Replica.Owner?.OnDrained(sender, drained);
                break;
        }
        if (queues.Count > 0) host.FlushSoon(turn);
    }

    public void CheckHealth(List<HealthProblem> problems, Now now)
    {
        if (queues.Count > 0) QueueHealth.Check(queues.Values, host.Auction.MissesHosts, now, problems);
        if (queues.Count > 0) host.Rejoin.CheckHealth(problems);
        host.Pager.CheckHealth(problems, now.Monotonic);
    }

    static QueueResult NotOwner(QueueCall call) => QueueResult.Of(call.Ticket, QueueStatus.NotOwner);

    void OnProbe(NodeId owner, in QueueProbe probe, Turn turn)
    {
        SendOptions(probe.Queue, owner, turn);
        foreach (var process in probe.Exited) host.Members.Exits?.Add(process.Id, process.Boot);
        var queue = queues.GetValueOrDefault(probe.Queue);
        var isDrained = queue?.Replica.OnProbe(owner, probe) != false;
        if (!isDrained && !probe.WantsView) return;
        var view = probe.WantsView ? HostView.Of(queue, probe, isDrained, host) : null;
        host.Send(owner, new QueueDrained(probe.Queue, probe.Number) { View = view }, turn);
    }

    /// <summary>A new home may be in the middle of its first sync.</summary>
    void SendOptions(string queue, NodeId home, Turn turn)
    {
        foreach (var name in (ReadOnlySpan<ObjectName>)[QueueSpec.NameOf(queue), QueuePause.NameOf(queue)])
            if (objects.Find(name) is { } stored && replicator.Find(stored.Uid) is { } row) host.Send(home, new RowDelta(row), turn);
    }

    LocalQueue Open(string name, Turn turn)
    {
        if (!queues.TryGetValue(name, out var queue))
        {
            queues[name] = queue = new LocalQueue(name, host);
            queue.Place(turn);
        }
        queue.OpenedAt = turn.Monotonic;
        return queue;
    }

    void MakeOwnCalls(Turn turn)
    {
        while (host.OwnCalls.TryDequeue(out var own))
        {
            var client = Open(own.Call.Queue, turn).Client;
            if (own.Then is null) client.Abandon(own.Call, turn);
            else client.Call(default, own.Call, turn, own.Then);
            host.FlushSoon(turn);
        }
    }

    void AdvanceRejoin(Turn turn)
    {
        var wasCurrent = host.Rejoin.IsCurrent;
        host.Rejoin.Flush(turn);
        if (!wasCurrent && host.Rejoin is { IsCurrent: true, HasWaited: true }) RestartTakeovers(turn);
    }

    void RestartTakeovers(Turn turn)
    {
        foreach (var queue in queues.Values)
        {
            queue.Replica.Complete = QueueSlots.None;
            queue.Replica.Owner?.Takeover.Restart(turn);
        }
        host.FlushSoon(turn);
    }

    void FinishHandover(Turn turn)
    {
        if (!queues.Values.All(queue => queue.IsHandedOver)) return;
        var onlyHere = queues.Values.Where(queue => queue.Replica.IsAlone).Sum(queue => queue.Replica.Store.Backlog.Count);
        if (onlyHere > 0 && host.Members.ExpectsNewcomer(turn.Monotonic)) return;
        foreach (var id in handovers) turn.Reply(id, QueueAccepted.Instance);
        handovers.Clear();
    }

    long HeldBytes()
    {
        var bytes = 0L;
        foreach (var queue in queues.Values) bytes += queue.Replica.Store.Index.BacklogBytes;
        return bytes;
    }
}
