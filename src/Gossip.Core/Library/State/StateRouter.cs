using Gossip.Core.Locks;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Shards;
using Gossip.Core.Tables;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.State;

/// <summary>
/// Routes the calls of each hold of a group's lock: a singleton's to its <see cref="StateOwner"/> on this host, and the others to their
/// partitions. It also routes the messages and timers of state. At rest it sends nothing and sets no timer.
/// </summary>
sealed class StateRouter : INodePart, IMemberObserver, IRowObserver
{
    static readonly Type[] requests =
    [
        typeof(GetState), typeof(ListState), typeof(WriteState), typeof(ListStateGroups), typeof(ExportState), typeof(ImportState),
        typeof(ReopenPartitions),
    ];

    /// <param name="Owner">Null unless it is of a singleton.</param>
    sealed record Hold(LockTicket Ticket, StateOwner? Owner)
    {
        public KeyCaller? Caller { get; set; }
    }

    readonly StateHost host;
    readonly LockClient locks;
    readonly OwnBids bids;
    readonly Catalog objects;
    readonly bool isDamaged;
    readonly StateBackups backups;
    readonly SortedDictionary<string, Hold> holds = new(StringComparer.Ordinal);
    readonly HashSet<StateOwner> dirty = [], restless = [];
    ulong placedAt;

    public StateRouter(StateHost host, PartitionPlacement placement, LockClient locks, OwnBids bids, Catalog objects, bool isDamaged)
    {
        this.host = host;
        this.locks = locks;
        this.bids = bids;
        this.objects = objects;
        this.isDamaged = isDamaged;
        Client = new PartitionClient(host, placement);
        Owners = new PartitionOwners(host, placement);
        backups = new StateBackups(host, Client, placement.Shards);
    }

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.StateRequest, MessageKind.StateResponse];
    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.StateDue];
    public ReadOnlySpan<Type> Questions => requests;

    public StateHost Host => host;
    public PartitionClient Client { get; }
    public PartitionOwners Owners { get; }

    IEnumerable<StateOwner> InUse =>
        holds.Values.Select(held => held.Owner).OfType<StateOwner>().Where(owner => owner.Stage != OwnerStage.Unused);

    /// <summary>The states whose owners are making a copy, or that lack one and are about to get an owner.</summary>
    public int CountCopying(Instant now)
    {
        var groups = InUse.Where(owner => owner.IsCopying && host.Records.Copy(owner.Group) is { InSync: not [] })
            .Select(owner => owner.Group);
        if (host.Holders.IsFailingOver(now) && !bids.All.IsEmpty)
            groups = groups.Union(
                from copies in host.Server.ByRegister.Values
                where copies is [var first, ..] && bids.All.ContainsKey(OwnBids.GroupOf(first.Group))
                from copy in copies
                where copy.Point != default && host.Records.Copy(copy.Group) is { InSync: not [] } record
                    && host.Holders.Count(record, HolderStatus.Staying) < host.Holders.Needed
                select copy.Group);
        return groups.Count();
    }

    /// <summary>Null unless a run on this host holds that singleton's lock.</summary>
    public StateOwner? OwnerOf(string group) => holds.GetValueOrDefault(group)?.Owner;

    /// <summary>Null unless a run on this host holds the group's lock.</summary>
    public long? TokenOf(string group) => holds.GetValueOrDefault(group)?.Ticket.Token;

    /// <summary>Deletes a state from its partition. The earlier calls of a run on this host go first, and its later ones fail.</summary>
    public void Delete(string group, long token, Turn turn, Action<Reply, Turn> done)
    {
        var held = holds.GetValueOrDefault(group);
        var caller = held?.Ticket.Token == token ? CallerOf(held) : Client.CallerFor(group, token);
        if (host.Layout.IsPartitioned || !caller.IsIdle)
        {
            caller.Delete(turn, done);
            return;
        }

        // An app that never uses state must not get partitions by deleting its instances.
        caller.Close(turn);
        host.Layout.MayExist(group, turn, (mayExist, error, later) =>
        {
            if (error is not null) done(new StateFailed(StateFailure.Unavailable, error), later);
            else if (mayExist) caller.Delete(later, done);
            else done(StateResult.Empty, later);
        });
    }

    public void Start(Turn turn) => host.Server.Start(isDamaged, turn);

    public void OnSynced(Turn turn)
    {
        Owners.OnSynced();
        foreach (var register in host.Records.Registers) OnRegister(register, turn);
    }

    public void OnLock(LockTicket ticket, Turn turn)
    {
        var group = ticket.Name;
        if (holds.TryGetValue(group, out var held) && (held.Ticket == ticket || ticket.Status == LockStatus.Held))
        {
            holds.Remove(group);
            if (held.Owner is { IsMissing: true }) host.Losses.OnMissing(group, held.Owner.Why);
            held.Owner?.Close(turn);
            held.Caller?.Close(turn);
            if (host.Server.Find(group) is { } copy)
                host.Server.Collect(copy, host.Records.CopiesIn(GroupRecords.RegisterOf(group))[group], turn);
        }

        if (ticket.Status != LockStatus.Held) return;
        var owner = Partitions.Includes(group) ? null : new StateOwner(group, ticket.Token, bids.RulesOf(group), host, Wake);
        holds[group] = new Hold(ticket, owner);
        if (owner is not null && host.Records.Copy(group) is not null) owner.Open(turn);
    }

    public void OnRow(in RowChange change, Turn turn)
    {
        if (change.Kind != RowKind.Object || (change.After ?? change.Before)?[Fields.Strong] is null) return;
        if (change.After is not null)
        {
            if (objects.Find(change.Uid)?.Name is { } register && GroupRecords.IsRegister(register)) OnRegister(register, turn);
            return;
        }

        Owners.OnRecordsLost(turn);
        foreach (var owner in InUse.Where(owner => host.Records.Copy(owner.Group) is null))
        {
            owner.OnRecordMissing();
            Wake(owner, turn);
        }
    }

    public void OnMember(in MemberChange change, Turn turn)
    {
        if (change.After is not { IsLive: true }) host.OnGone(change.Node);
    }

    public void OnSettled(Turn turn)
    {
        Client.OnSettled(turn);
        Owners.OnSettled(turn);
        host.Holders.Flush(turn);
        host.Quota.OnSettled(turn);
        host.SendMessages(turn);
        if (placedAt == host.Auction.Version) return;
        placedAt = host.Auction.Version;
        if (holds.Count == 0) return;
        foreach (var owner in InUse) Wake(owner, turn);
    }

    public void OnQuestion(RequestId id, Request question, Turn turn)
    {
        switch (question)
        {
            case StateCall call:
                Call(id, call, turn);
                break;
            case ListStateGroups:
                // Only backups and restores ask. They go on, because the seeds may name hosts that were never started.
                if (host.Members.Authority.State == AuthorityState.Unjoined)
                    turn.Note(new NodeNote(NoteLevel.Warning, "BackupBeforeJoin", host.Self.Name,
                        "has not joined a cluster, so its backups and restores cover only its own data: check the seeds"));
                backups.List(id, turn);
                break;
            case ExportState export:
                backups.Export(id, export.Group, turn);
                break;
            case ReopenPartitions reopen:
                backups.Reopen(id, reopen.Group, turn);
                break;
            case ImportState import:
                backups.Import(id, import, bids.RulesOf(OwnBids.GroupOf(import.Group)), turn);
                break;
        }
    }

    public void OnMessage(in Message message, Turn turn)
    {
        if (message.Kind == MessageKind.StateResponse)
        {
            host.OnResponse(message.Sender, Codec.Read<StateResponse>(message.Body), turn);
            return;
        }

        var request = Codec.Read<StateRequest>(message.Body);
        var isPartition = Partitions.IsPartition(request.Group);
        if (isPartition) host.Layout.OnSwitched(turn);

        var held = isPartition ? null : holds.GetValueOrDefault(request.Group);
        if (request.Step == StateStep.Call) Owners.OnCall(message.Sender, request, turn);
        else if (request.Step != StateStep.Revoke) OnCopyRequest(message.Sender, request, held, turn);
        else if (held?.Ticket.Token == request.Epoch) CallerOf(held).OnTaken(turn);
        else if (request.Epoch == 0) held?.Caller?.Verify(turn);
    }

    public void OnTimer(NodeTimer timer, Turn turn)
    {
        var isTick = host.OnTimer(timer, turn);
        StateOwner[] due = [.. isTick ? dirty.Union(restless) : dirty];
        dirty.Clear();
        foreach (var owner in due)
        {
            owner.Flush(turn);
            _ = owner.IsAtRest ? restless.Remove(owner) : restless.Add(owner);
        }

        backups.Flush(turn);
        Owners.Flush(isTick, turn);
        Client.Flush(isTick, turn);
        var isAtRest = restless.Count == 0 && backups.IsIdle && Owners.IsIdle && Client.IsIdle;
        if (!isAtRest) host.TickLater(turn);
    }

    public void CheckHealth(List<HealthProblem> problems, Now now)
    {
        StateHealth.Check([.. InUse, .. Owners.All.Select(owner => owner.Replica)], host.Auction, now.Monotonic, problems);
        Owners.CheckHealth(problems);
        host.Quota.CheckHealth(problems);
        host.Losses.CheckHealth(problems, now.Monotonic);
    }

    /// <summary>Drops the copies that the records of a register no longer need.</summary>
    public void Collect(ObjectName register, Turn turn)
    {
        // Deleting takes as long as copying, and a host that returns does it then.
        if (host.Holders.IsStopping(host.Members.Find(host.Members.Self)!)) return;
        if (!host.Server.ByRegister.TryGetValue(register, out var copies)) return;
        var table = host.Records.CopiesIn(register);
        foreach (var copy in copies.FindAll(copy => !IsOwned(copy.Group))) host.Server.Collect(copy, table[copy.Group], turn);
    }

    bool IsOwned(string group) => OwnerOf(group) is { Stage: not OwnerStage.Unused } || Owners.Find(group) is not null;

    void Call(RequestId id, StateCall call, Turn turn)
    {
        var held = holds.GetValueOrDefault(call.Group);
        if (held is null || held.Ticket.Token != call.Token || !locks.Holds(held.Ticket, turn.Monotonic))
        {
            turn.Reply(id, StateOwner.NotOwner(call.Group));
            return;
        }

        if (held.Owner is { } owner) owner.OnCall(call, turn, OnReply);
        else CallerOf(held).Call(call, turn, OnReply);

        void OnReply(Reply reply, Turn later) => later.Reply(id, reply);
    }

    KeyCaller CallerOf(Hold held) => held.Caller ??= Client.CallerFor(held.Ticket.Name, held.Ticket.Token);

    void OnCopyRequest(NodeId sender, in StateRequest request, Hold? held, Turn turn)
    {
        host.Server.OnRequest(sender, request, turn);

        // The copy of an owner on this host may be sealed now.
        if (held?.Owner is { } owner) Wake(owner, turn);
        else Owners.OnCopyChanged(request.Group, turn);
    }

    void OnRegister(ObjectName register, Turn turn)
    {
        var hasPartitions = false;
        foreach (var (group, record) in host.Records.CopiesIn(register).Records)
        {
            hasPartitions = Partitions.IsPartition(group);
            if (!hasPartitions) OwnerOf(group)?.OnRecord(record, turn);
            else if (Owners.OnRecord(group, record, turn)) Client.OnNewOwner(group, turn);
        }

        if (hasPartitions) host.Layout.OnSwitched(turn);
        Collect(register, turn);
    }

    void Wake(StateOwner owner, Turn turn)
    {
        dirty.Add(owner);
        host.FlushSoon(turn);
    }
}
