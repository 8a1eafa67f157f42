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
sealed class InstanceUses(SlotTable slots, InstanceReader reader, KeyResolver keys, IdleInstances idle, Outbox outbox)
    : INodePart, IRowObserver, ISlotObserver, IMemberObserver
{
    static readonly Type[] requests = [typeof(FindInstance), typeof(BeginInstanceUse), typeof(EndInstanceUse), typeof(HurryInstance)];

    readonly Dictionary<InstanceId, int> uses = [];

    /// <summary>Pods that were signalled as draining. The table has forgotten their instances when they end. Looked up only.</summary>
    readonly Dictionary<PodId, InstanceId> draining = [];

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
                if (begin.PrefersSelf) idle.PreferSelf(begin.Id);
                Count(begin.Id, 1, turn.Monotonic, turn);
                turn.Reply(id, Find(begin.Id, turn));
                break;
            case EndInstanceUse end:
                Count(end.Id, -1, turn.Monotonic - end.IdleFor, turn);
                turn.Reply(id, Find(end.Id, turn));
                break;
            case HurryInstance hurry:
                var found = Find(hurry.Id, turn);
                if (found.Status?.Host is { } host) outbox.Send(host.Address, new InstanceAwaited(hurry.Id), turn);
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
        if (InstanceId.Of(name) is not { } id) return;
        Signal(id, turn);
        if (slots.Instances.Spellings.AliasOf(id) is { } alias) Signal(InstanceId.Of(id.Set, alias.Spelling), turn);
    }

    public void OnSlot(PodId pod, Turn turn)
    {
        if (draining.Count > 0 && draining.Remove(pod, out var drained)) Signal(drained, turn);
        else if (uses.Count > 0 && slots.Find(pod) is { Instance.Id: var id }) Signal(id, turn);
    }

    public void OnMember(in MemberChange change, Turn turn)
    {
        if (change.ChangesLiveness || change.Before?.Incarnation != change.After?.Incarnation) SignalAll(turn);
    }

    public void Signal(InstanceId id, Turn turn)
    {
        if (!Has(id)) return;
        var found = Find(id, turn);
        if (found.DrainingOn is not null)
            foreach (var ending in slots.Instances.EndingOf(id)) draining[ending.Id] = id;
        turn.Signal(new InstanceChanged(id, found));
    }

    public InstanceFound Find(InstanceId id, Turn turn)
    {
        if (slots.Instances.Find(keys.Resolve(id)) is not { } instance)
            return new InstanceFound(null, false, slots.Instances.FindSet(id.Set) is not null || slots.Instances.Of(id.Set).Any());
        var status = reader.StatusOf(instance, turn.Monotonic);
        // A use of an alias neither keeps the instance awake nor delays its drain.
        var isCallable = instance.Id == id && status.Phase == InstancePhase.Running && idle.StaysAwake(instance);
        return new InstanceFound(status, isCallable, IsKnownSet: true)
        {
            IdleTimeout = slots.Instances.IdleTimeoutOf(id.Set),
            DrainingOn = reader.DrainingOn(instance),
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
