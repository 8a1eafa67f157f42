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
sealed class StateRouter(StateHost host, LockClient locks, ShardController shards, OwnBids bids, Catalog objects, bool isDamaged)
    : INodePart, IMemberObserver, IRowObserver
{
    static readonly Type[] requests =
    [
        typeof(GetState), typeof(ListState), typeof(WriteState), typeof(ListStateGroups), typeof(ExportState), typeof(ImportState),
        typeof(HandOverState),
    ];

    readonly SortedDictionary<string, (LockTicket Ticket, StateOwner Owner)> owners = new(StringComparer.Ordinal);
    readonly HashSet<StateOwner> dirty = [], restless = [];
    readonly StateBackups backups = new(host);
    readonly List<RequestId> handovers = [];
    ulong placedAt;

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.StateRequest, MessageKind.StateResponse];

    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.StateDue];

    public ReadOnlySpan<Type> Questions => requests;

    public StateHost Host => host;

    IEnumerable<StateOwner> InUse => owners.Values.Select(held => held.Owner).Where(owner => owner.Stage != OwnerStage.Unused);

    public bool IsAtRest(string group) => !owners.TryGetValue(group, out var held) || held.Owner.IsAtRest;

    public void Start(Turn turn)
    {
        host.Server.Start(isDamaged, turn);
        host.Bytes = host.Server.CountBytes();
    }

    public void OnSynced(Turn turn)
    {
        foreach (var (group, record) in host.Records.Copies()) OnRecord(group, record, turn);
    }

    public void OnLock(LockTicket ticket, Turn turn)
    {
        var group = ticket.Name;
        if (owners.TryGetValue(group, out var held) && (held.Ticket == ticket || ticket.Status == LockStatus.Held))
        {
            owners.Remove(group);
            held.Owner.Close(turn);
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
            if (objects.Find(change.Uid) is not { } stored || !GroupRecords.IsRegister(stored.Name)) return;
            foreach (var (group, record) in host.Records.CopiesIn(stored.Name)) OnRecord(group, record, turn);
            return;
        }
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
                turn.Reply(id, new StateGroups([.. host.Records.Copies().Select(record => record.Key)]));
                break;
            case ExportState export:
                backups.Export(id, export.Group, turn);
                break;
            case ImportState import:
                backups.Import(id, import, bids.RulesOf(OwnBids.GroupOf(import.Group)), turn);
                break;
            case HandOverState:
                handovers.Add(id);
                FinishHandover(turn);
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
        if (isTick && handovers.Count > 0) FinishHandover(turn);
        if (restless.Count > 0 || !backups.IsIdle) host.TickLater(turn);
    }

    public void CheckHealth(List<HealthProblem> problems, Now now)
    {
        if (owners.Count > 0) StateHealth.Check([.. InUse], host.Auction, now.Monotonic, problems);
    }

    void OnRecord(string group, GroupRecord record, Turn turn)
    {
        if (!owners.TryGetValue(group, out var held)) host.Server.Collect(group, record, turn);
        else held.Owner.OnRecord(record, turn);
    }

    void Wake(StateOwner owner, Turn turn)
    {
        dirty.Add(owner);
        host.FlushSoon(turn);
    }

    /// <summary>Only an owner moves copies, so a group that no remaining host declares is not waited for.</summary>
    void FinishHandover(Turn turn)
    {
        var staying = host.Members.Live.ToArray()
            .Where(member => member.Id != host.Members.Self && !member.Capacity.IsStopping && member.Supports(Protocol.Groups))
            .Where(member => !member.IsWitness).Select(member => member.Id).ToHashSet();
        var declared = shards.Reports().Where(one => staying.Contains(one.Host.Id) && !one.Report.IsLeaving)
            .SelectMany(one => one.Report.Bids.Keys).ToHashSet(StringComparer.Ordinal);
        // Any host moves the state of an instance.
        var movesInstances = staying.Any(node => host.Members.Find(node)!.Supports(Protocol.Instances));
        if (host.Server.Groups.Any(group => (LockNames.IsOfInstance(group) ? movesInstances : declared.Contains(OwnBids.GroupOf(group)))
            && host.Records.Copy(group) is { } record
            && record.Lists(host.Members.Self) && record.InSync.Count(holder => staying.Contains(holder.Id)) < Math.Min(2, staying.Count)))
        {
            host.TickLater(turn);
            return;
        }
        foreach (var id in handovers) turn.Reply(id, StateResult.Empty);
        handovers.Clear();
    }
}
