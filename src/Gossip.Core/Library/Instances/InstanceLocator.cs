using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Instances;
using Gossip.Core.Turns;

namespace Gossip.Core.Instances;

/// <summary>Responds to <see cref="LocateInstance"/>, and signals <see cref="LocationChanged"/>.</summary>
sealed class InstanceLocator(SlotTable slots, InstanceReader reader, KeyResolver keys, Func<InstanceId, Now, Member?> likelyHost)
    : INodePart, IRowObserver, ISlotObserver, IMemberObserver
{
    static readonly Type[] requests = [typeof(LocateInstance)];

    /// <summary>Only instances that exist, so that each entry goes with its row at the latest.</summary>
    readonly HashSet<InstanceId> awaited = [];

    public ReadOnlySpan<Type> Questions => requests;

    public void OnQuestion(RequestId id, Request question, Turn turn)
    {
        var request = (LocateInstance)question;
        keys.Resolve(request.Set, request.Key, request.Format, turn, (key, error, later) =>
        {
            // A guess could start a second instance, without the first one's state.
            if (error is null) Respond(id, request, key, later);
            else later.Reply(id, new Refused(RefusedBecause.Unavailable, $"cannot tell whether another spelling has state: {error}"));
        });
    }

    void Respond(RequestId id, LocateInstance request, string key, Turn turn)
    {
        var location = Locate(request, key, turn.Now);
        location = location with
        {
            MaySleep = slots.Instances.IdleTimeoutOf(request.Set) is not null,
            NeedsAlias = location.Key != request.Key && slots.Instances.Spellings.AliasOf(location.Id) is null,
        };
        if (location.Kind != LocationKind.Unknown) awaited.Add(location.Id);
        if (location.Kind == LocationKind.Running) turn.Signal(new InstanceLocated(request, location));
        turn.Reply(id, location);
    }

    public void OnRow(in RowChange change, Turn turn)
    {
        if (awaited.Count == 0 || change.Kind != RowKind.Object) return;
        var birth = slots.Objects.Find(change.Uid)?.Birth ?? Catalog.TryReadBirth(change.After ?? change.Before!);
        if (birth is not { Name: var name }) return;
        if (InstanceSetKind.IsOf(name)) SignalAll(turn);
        if (InstanceId.Of(name) is not { } id) return;
        Signal(id, turn);
        // A new key takes its spelling from the instance that it was an alias of.
        var added = change.Before is null ? slots.Instances.Find(id) : null;
        if (added is not null && slots.Instances.Spellings.FindAlias(id.Set, added.Key) is { } alias)
            Signal(InstanceId.Of(id.Set, alias.Key), turn);
    }

    public void OnSlot(PodId pod, Turn turn)
    {
        if (awaited.Count > 0 && slots.Find(pod) is { Instance.Id: var id }) Signal(id, turn);
    }

    public void OnMember(in MemberChange change, Turn turn)
    {
        if (change.ChangesLiveness || change.Before?.Incarnation != change.After?.Incarnation) SignalAll(turn);
    }

    void SignalAll(Turn turn)
    {
        foreach (var id in awaited.ToArray()) Signal(id, turn);
    }

    InstanceLocation Locate(LocateInstance request, string key, Now now)
    {
        var id = InstanceId.Of(request.Set, key);
        if (slots.Instances.Find(id) is not { } instance) return new(id, key, LocationKind.Unknown, likelyHost(id, now));
        if (slots.Instances.FindSet(id.Set) is null) return new(id, key, LocationKind.Starting, null);
        if (slots.Instances.SlotOf(instance) is not { } slot) return new(id, key, LocationKind.Asleep, likelyHost(id, now));
        if (reader.RunningOn(slot) is { } host) return new(id, key, LocationKind.Running, host);
        return new(id, key, LocationKind.Starting, reader.StartingOn(slot, now.Monotonic));
    }

    void Signal(InstanceId id, Turn turn)
    {
        if (awaited.Remove(id)) turn.Signal(new LocationChanged(id));
    }
}
