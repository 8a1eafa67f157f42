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
/// Gives each hold of a singleton's or shard's lock a <see cref="StateOwner"/>, and routes calls and messages. At rest it sends nothing
/// and sets no timer.
/// </summary>
sealed class StateRouter(StateHost host, LockClient locks, OwnBids bids, Catalog objects, bool isDamaged)
    : INodePart, IMemberObserver, IRowObserver
{
    static readonly Type[] requests =
    [
        typeof(GetState), typeof(ListState), typeof(WriteState), typeof(ListStateGroups), typeof(ExportState), typeof(ImportState),
    ];

    readonly SortedDictionary<string, (LockTicket Ticket, StateOwner Owner)> owners = new(StringComparer.Ordinal);
    readonly HashSet<StateOwner> dirty = [], restless = [];
    readonly StateBackups backups = new(host);
    ulong placedAt;

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.StateRequest, MessageKind.StateResponse];

    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.StateDue];

    public ReadOnlySpan<Type> Questions => requests;

    public StateHost Host => host;

    IEnumerable<StateOwner> InUse => owners.Values.Select(held => held.Owner).Where(owner => owner.Stage != OwnerStage.Unused);

    /// <summary>Told of each register whose gossiped copy has changed; null if one was removed.</summary>
    public Action<ObjectName?>? RegisterChanged { get; set; }

    /// <summary>The states that lack a copy, and whose owners are making one or are about to.</summary>
    public int CountCopying(Instant now)
    {
        var groups = InUse.Where(owner => owner.IsCopying).Select(owner => owner.Group);
        if (host.Holders.IsFailingOver(now) && !bids.All.IsEmpty)
            groups = groups.Union(
                from copies in host.Server.ByRegister.Values
                where copies is [var first, ..] && bids.All.ContainsKey(OwnBids.GroupOf(first.Group))
                from copy in copies
                where copy.Point != default
                select copy.Group);
        return groups.Count(group => host.Records.Copy(group) is { InSync: not [] } record
            && host.Holders.Count(record, HolderStatus.Staying) < host.Holders.Needed);
    }

    /// <summary>Null unless a run on this host holds the group's lock.</summary>
    public StateOwner? OwnerOf(string group) => owners.GetValueOrDefault(group).Owner;

    public void Start(Turn turn) => host.Server.Start(isDamaged, turn);

    public void OnSynced(Turn turn)
    {
        foreach (var register in host.Records.Registers) OnRegister(register, turn);
    }

    public void OnLock(LockTicket ticket, Turn turn)
    {
        var group = ticket.Name;
        if (owners.TryGetValue(group, out var held) && (held.Ticket == ticket || ticket.Status == LockStatus.Held))
        {
            owners.Remove(group);
            if (held.Owner.IsMissing) host.Losses.OnMissing(group, held.Owner.Why);
            held.Owner.Close(turn);
            if (host.Server.Find(group) is { } copy)
                host.Server.Collect(copy, host.Records.CopiesIn(GroupRecords.RegisterOf(group))[group], turn);
        }
        if (ticket.Status != LockStatus.Held) return;
        var owner = new StateOwner(group, ticket.Token, bids.RulesOf(OwnBids.GroupOf(group)), host, Wake);
        owners[group] = (ticket, owner);
        if (host.Records.Copy(group) is not null) owner.Open(turn);
    }

    public void OnRow(in RowChange change, Turn turn)
    {
        if (change.Kind != RowKind.Object || (change.After ?? change.Before)?[Fields.Strong] is null) return;
        if (change.After is not null)
        {
            if (objects.Find(change.Uid) is { } stored && GroupRecords.IsRegister(stored.Name)) OnRegister(stored.Name, turn);
            return;
        }
        RegisterChanged?.Invoke(null);
        foreach (var owner in InUse.Where(owner => host.Records.Copy(owner.Group) is null))
        {
            owner.OnRecordMissing();
            Wake(owner, turn);
        }
    }

    public void OnMember(in MemberChange change, Turn turn)
    {
        if (change.After is not { IsLive: true }) host.Server.OnGone(change.Node);
    }

    public void OnSettled(Turn turn)
    {
        host.Holders.Flush(turn);
        host.SendMessages(turn);
        if (placedAt == host.Auction.Version) return;
        placedAt = host.Auction.Version;
        if (owners.Count == 0) return;
        foreach (var owner in InUse) Wake(owner, turn);
    }

    public void OnQuestion(RequestId id, Request question, Turn turn)
    {
        switch (question)
        {
            case StateCall call when owners.TryGetValue(call.Group, out var held) && held.Ticket.Token == call.Token
                && held.Owner.Stage != OwnerStage.Closed && locks.Holds(held.Ticket, turn.Monotonic):
                held.Owner.OnCall(id, call, turn);
                break;
            case StateCall call:
                turn.Reply(id, StateOwner.NotOwner(call.Group));
                break;
            case ListStateGroups:
                // Only backups and restores ask. They go on, because the seeds may name hosts that were never started.
                if (host.Members.Authority.State == AuthorityState.Unjoined)
                    turn.Note(new NodeNote(NoteLevel.Warning, "BackupBeforeJoin", host.Self.Name,
                        "has not joined a cluster, so its backups and restores cover only its own data: check the seeds"));
                turn.Reply(id, new StateGroups([.. host.Records.Copies().Select(record => record.Key).Order(StringComparer.Ordinal)]));
                break;
            case ExportState export:
                backups.Export(id, export.Group, turn);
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
        host.Server.OnRequest(message.Sender, request, turn);
        if (owners.TryGetValue(request.Group, out var held)) Wake(held.Owner, turn); // Its copy may be sealed now.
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
        if (restless.Count > 0 || !backups.IsIdle) host.TickLater(turn);
    }

    public void CheckHealth(List<HealthProblem> problems, Now now)
    {
        if (owners.Count > 0) StateHealth.Check([.. InUse], host.Auction, now.Monotonic, problems);
        host.Losses.CheckHealth(problems, now.Monotonic);
    }

    /// <summary>Drops the copies that the records of a register no longer need.</summary>
    public void Collect(ObjectName register, Turn turn)
    {
        if (!host.Server.ByRegister.TryGetValue(register, out var copies)) return;
        var table = host.Records.CopiesIn(register);
        foreach (var copy in copies.FindAll(copy => !owners.ContainsKey(copy.Group))) host.Server.Collect(copy, table[copy.Group], turn);
    }

    void OnRegister(ObjectName register, Turn turn)
    {
        if (owners.Count > 0)
            foreach (var (group, record) in host.Records.CopiesIn(register).Records) OwnerOf(group)?.OnRecord(record, turn);
        Collect(register, turn);
        RegisterChanged?.Invoke(register);
    }

    void Wake(StateOwner owner, Turn turn)
    {
        dirty.Add(owner);
        host.FlushSoon(turn);
    }
}
