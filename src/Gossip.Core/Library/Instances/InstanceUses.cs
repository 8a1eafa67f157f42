using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Instances;
using Gossip.Core.Turns;

namespace Gossip.Core.Instances;

/// <summary>Tells the host app where the instances that it calls run, whenever that may have changed.</summary>
sealed class InstanceUses(SlotTable slots, InstanceReader reader, IdleInstances idle, Outbox outbox)
    : INodePart, IRowObserver, ISlotObserver, IMemberObserver
{
    static readonly Type[] requests = [typeof(FindInstance), typeof(BeginInstanceUse), typeof(EndInstanceUse), typeof(HurryInstance)];

    readonly Dictionary<InstanceId, int> uses = [];

    public ReadOnlySpan<Type> Questions => requests;

    public bool Has(InstanceId id) => uses.ContainsKey(id);

    public void OnQuestion(RequestId id, Request question, Turn turn)
    {
        switch (question)
        {
            case FindInstance find:
                turn.Reply(id, Find(find.Id, turn));
                break;
            case BeginInstanceUse begin:
                Count(begin.Id, 1, turn.Monotonic, turn);
                turn.Reply(id, Find(begin.Id, turn));
                break;
            case EndInstanceUse end:
                Count(end.Id, -1, turn.Monotonic - end.IdleFor, turn);
                turn.Reply(id, Find(end.Id, turn));
                break;
            case HurryInstance hurry:
                var found = Find(hurry.Id, turn);
                if (found.Status?.Host is { } host && host.Supports(Protocol.InstanceCalls))
                    outbox.Send(host.Address, new InstanceAwaited(hurry.Id), turn);
                turn.Reply(id, found);
                break;
        }
    }

    public void OnRow(in RowChange change, Turn turn)
    {
        if (uses.Count == 0 || change.Kind != RowKind.Object) return;
        var birth = slots.Objects.Find(change.Uid)?.Birth ?? Catalog.TryReadBirth(change.After ?? change.Before!);
        if (birth is not { Name: var name }) return;
        if (InstanceSetKind.IsOf(name)) SignalAll(turn);
        else if (InstanceId.Of(name) is { } id) Signal(id, turn);
    }

    public void OnSlot(PodId pod, Turn turn)
    {
        if (uses.Count > 0 && slots.Find(pod) is { Instance.Id: var id }) Signal(id, turn);
    }

    public void OnMember(in MemberChange change, Turn turn)
    {
        if (change.ChangesLiveness || change.Before?.Incarnation != change.After?.Incarnation) SignalAll(turn);
    }

    public void Signal(InstanceId id, Turn turn)
    {
        if (Has(id)) turn.Signal(new InstanceChanged(id, Find(id, turn)));
    }

    public InstanceFound Find(InstanceId id, Turn turn)
    {
        if (slots.Instances.Find(id) is not { } instance)
            return new InstanceFound(null, false, slots.Instances.FindSet(id.Set) is not null || slots.Instances.Of(id.Set).Any());
        var status = reader.StatusOf(instance, turn.Monotonic);
        return new InstanceFound(status, status.Phase == InstancePhase.Running && idle.StaysAwake(instance), IsKnownSet: true)
        {
            IdleTimeout = slots.Instances.IdleTimeoutOf(id.Set),
        };
    }

    void SignalAll(Turn turn)
    {
        foreach (var id in uses.Keys) Signal(id, turn);
    }

    void Count(InstanceId id, int change, Instant at, Turn turn)
    {
        uses[id] = uses.GetValueOrDefault(id) + change;
        if (uses[id] == 0) uses.Remove(id);
        idle.CountRequest(id, change, at, turn);
        Signal(id, turn);
    }
}
