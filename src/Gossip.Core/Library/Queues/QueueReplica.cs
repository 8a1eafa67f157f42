using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <summary>
/// Keeps the items of each slot on its homes. Whoever holds items pushes them to the homes. A host that is not a home drops its copy only
/// when all have confirmed all of it since it stopped being one, so two hosts can never drop on each other's word.
/// </summary>
sealed class QueueReplica
{
    readonly string queue;
    readonly QueueHost host;
    readonly Dictionary<NodeId, WallTime> confirmedAt = [];
    QueueLink[] links = [];
    bool isReceiving;

    public QueueReplica(string queue, QueueHost host)
    {
        (this.queue, this.host, Store) = (queue, host, new QueueStore(queue, host));
        Store.Changed = OnChanged;
        Store.Replaced = item => Owner?.Snapshots.OnReplaced(item);
        Store.Rows.Damaged = () => Tenure = Tenure == 0 ? 0 : host.NewToken();
        Offered = new OfferedItems(host, Store);
    }

    public QueueStore Store { get; }

    public OfferedItems Offered { get; }

    public IReadOnlyList<QueueLink> Links => links;

    /// <summary>The slots of which this host is a home.</summary>
    public QueueSlots Held { get; private set; }

    /// <inheritdoc cref="QueuePush.Tenure"/>
    public ulong Tenure { get; private set; }

    /// <summary>Set when the turn in which the node starts has settled.</summary>
    public QueuePlacement Placement { get; private set; } = null!;

    /// <inheritdoc cref="QueuePlacement.Hash"/>
    public ulong Homes { get; private set; }

    /// <summary>
    /// The slots of which this host has every stored start. Homes pass that on with their items. A host loses it when others may have gone
    /// on without it. See <see cref="HiddenRuns"/>.
    /// </summary>
    public QueueSlots Complete { get; set; }

    /// <summary>Set while this host owns a shard.</summary>
    public QueueOwner? Owner { get; private set; }

    /// <summary>Up to this change of the store, the owned items are on the disks of all their homes.</summary>
    public long Safe
    {
        get
        {
            var safe = Store.Durable;
            foreach (var link in links)
                if (link.Slots.Overlaps(Store.Index.Owned)) safe = Math.Min(safe, link.Confirmed);
            return safe;
        }
    }

    public bool IsHandedOver => Store.IsEmpty || Array.TrueForAll(links, link => link.IsDrained);

    public bool IsCopying => Array.Exists(links, link => !link.HasCopied && link.Slots.Overlaps(Held | Leftover));

    public bool HasFullPeer => Array.Exists(links, link => link.IsPeerFull);

    /// <summary>It was left alone with items, and has not finished copying them to the hosts that have come back.</summary>
    public bool WasCutOff { get; private set; }

    public bool IsAlone => links.Length == 0;

    /// <summary>The slots that this host must hand over. The keys of expired items belong to all.</summary>
    QueueSlots Leftover => Held.IsEmpty && !Store.IsEmpty ? QueueSlots.All : Store.Counts.Occupied - Held;

    /// <summary>Whether a home may have the item, and may have been cut off from this host without its noticing.</summary>
    public bool MayBeBeyondCut(QueueItem item, Instant now)
    {
        var isNew = item.Version == 0 && Store.Index.Find(item.Key)?.ChangedAt > Safe;
        if (isNew) return false;
        foreach (var link in links)
            if (link.Slots.Has(item.Slot) && !link.HasJustConfirmed(now)) return true;
        return false;
    }

    /// <summary>When such a peer last confirmed a push, in Unix milliseconds. It may have what was accepted until then.</summary>
    public long LastConfirmedBy(Func<NodeId, bool> matches) =>
        confirmedAt.Where(one => matches(one.Key)).Select(one => one.Value.UnixMilliseconds).DefaultIfEmpty().Max();

    public void Place(QueuePlacement placement, Turn turn)
    {
        Placement = placement;
        Homes = placement.Hash;
        foreach (var peer in confirmedAt.Keys.Where(peer => host.Members.Find(peer) is null)) confirmedAt.Remove(peer);
        var (self, earlier, safe) = (host.Members.Self, links, Owner?.Responded ?? Store.Changes);
        var (held, owned) = (placement.HeldBy(self), placement.OwnedBy(self));
        Store.KeepsPayloads = placement.Spec.KeepsPayloads;
        if (owned != Store.Index.Owned)
        {
            // Callers and workers repeat what the former owner has not responded to.
            Owner?.Resign(turn.Wall);
            Store.Index.Own(owned);
            Store.Order.Own(owned);
            Store.Rows.ForgetOrder();
            foreach (var link in links) link.RequireConfirmation();
            Owner = owned.IsEmpty ? null : new QueueOwner(queue, host, this, new StartGate(queue, host, this));
        }
        if (held != Held)
        {
            if (!held.Covers(Held)) Offered.Flush(isHome: false, turn);
            Complete -= held - Held;
            (Held, Tenure, links) = (held, held.IsEmpty ? 0 : host.NewToken(), []);
        }
        links =
        [
            .. from home in placement.Homes
               let slots = placement.HeldBy(home.Id) & (Held | Leftover)
               where home.Id != self && !slots.IsEmpty
               select Array.Find(links, link => link.Peer == home && (link.Slots & (Held | Leftover)) == slots
                       && placement.HeldBy(home.Id).Covers(link.Slots))
                   ?? new QueueLink(queue, home, slots, host, Store, Array.Find(earlier, link => link.Peer == home), safe),
        ];
        foreach (var link in links) host.Members.Exits?.Watch(link.Peer.Id, turn);
        Owner?.Place(placement, turn);
    }

    public void OnPush(NodeId sender, in QueuePush push, Turn turn)
    {
        var ack = new QueuePushAck(queue, Held.Covers(push.Slots) ? Tenure : 0, push.Number);
        if (host.ReadsViews(sender)) ack = ack with { Homes = Homes };
        if (ack.Tenure == 0)
        {
            host.Send(sender, ack, turn);
            return;
        }
        LinkTo(sender, push.Tenure);
        var source = push.Tenure == 0 ? NodeId.None : sender;
        QueueEntry[] running = push.Expired.Length == 0 ? [] : [.. Store.Index.Running];
        if (Store.MergeExpired(push.Expired))
            foreach (var link in links) link.OnKeysExpired(link.Peer.Id == source);
        foreach (var entry in running)
            if (entry.IsRemoved) Owner?.OnCancelledElsewhere(entry.Item);
        var changes = Owner is { Takeover.IsDone: false } ? Store.LastChangeIn(Store.Index.Owned) : long.MaxValue;
        isReceiving = true;
        foreach (var item in push.Items) Receive(item, source, turn);
        isReceiving = false;
        if (push.IsComplete) Complete |= push.Slots;
        Offered.OnPush(push, turn);
        if (changes != long.MaxValue && Store.LastChangeIn(Store.Index.Owned) > changes) Owner!.Takeover.OnProgress(turn);
        Store.Save(turn);
        if (host.IsFull) ack = ack with { IsFull = true };
        host.WhenStored(turn, later => host.Send(sender, ack, later));
    }

    public void OnOffer(NodeId sender, in QueueOffer offer, Turn turn)
    {
        if (Tenure == 0 || !Held.Covers(offer.Slots)) return;
        Offered.OnOffer(sender, offer.Keys, turn);
        var keys = ExpiredKeys.Of(Store.Backlog.Ranges().Concat(KeyRange.Covering(Store.Index.Finished))).Ranges;
        if (keys.Length == 0) return;
        var inventory = new QueueInventory(queue, Tenure, offer.Number, keys);
        Store.Save(turn);
        host.Records.WhenDurable(turn, later => host.Send(sender, inventory, later));
    }

    public void OnInventory(NodeId sender, in QueueInventory inventory) => LinkTo(sender, inventory.Tenure)?.OnInventory(inventory);

    public void OnAck(NodeId sender, in QueuePushAck ack, Turn turn)
    {
        if (LinkTo(sender, ack.Tenure) is not { } link) return;
        confirmedAt[sender] = turn.Wall;
        if (ack.Homes != 0 && ack.Homes != Homes) Owner?.OnDisagreement(sender);
        link.OnAck(ack, turn);
    }

    /// <returns>Whether the sender has all that this host has of its slots, and this host does not act as their owner.</returns>
    public bool OnProbe(NodeId sender, in QueueProbe probe)
    {
        var (link, mine) = (LinkTo(sender, probe.Tenure), probe.Slots & (Store.Counts.Occupied | Leftover));
        return Store.IsEmpty || (!Store.Index.Owned.Overlaps(probe.Slots)
            && (link is null ? mine.IsEmpty : link.Slots.Covers(mine) && link.HasCopied && link.Confirmed >= Store.LastChangeIn(mine)));
    }

    /// <summary>A response is about to report the entry. One that a new home has yet to get must not wait for the whole backlog.</summary>
    public void Expedite(QueueEntry entry)
    {
        if (Array.Exists(links, link => !link.HasCopied && link.Slots.Has(entry.Slot))) Store.Touch(entry);
    }

    public ItemsLeft CountLeft()
    {
        var staying = Array.FindAll(links, link => host.Members.Find(link.Peer.Id) is { IsLive: true, Capacity.IsStopping: false });
        if (staying.Length == 0) return new ItemsLeft(0, Store.Backlog.Count);
        var unsent = new KeySet();
        foreach (var link in staying) unsent.UnionWith(link.Missing);
        foreach (var link in staying) unsent.ExceptWith(link.Delivered);
        return new ItemsLeft(unsent.Count, 0);
    }

    public void Flush(Turn turn)
    {
        if (!Complete.IsEmpty) Complete = host.Members.MayStart(WorkClass.NeverTwice) ? Complete & (Held | Leftover) : QueueSlots.None;
        Owner?.Decide(turn);
        Offered.Flush(isHome: Tenure != 0, turn);
        if (!Leftover.IsEmpty && HasHandedOver(Leftover)) Store.KeepOnly(Held);
        Store.Rows.Repair(turn);
        Store.Expire(turn);
        Store.Save(turn);
        foreach (var link in links)
            if (link.Slots.Overlaps(Held | Leftover))
                link.Flush(Tenure, link.Slots.Overlaps(Store.Index.Owned) ? Owner!.Needed : -1, Complete.Covers(link.Slots), turn);
        Owner?.Respond(turn);
        WasCutOff = Store.Backlog.Count > 0 && (IsAlone ? WasCutOff || host.Auction.MissesHosts : WasCutOff && IsCopying);
        if (Store.HasItems) host.FlushAt(turn.Monotonic + QueueHost.Heartbeat, turn);
    }

    void Receive(QueueItem item, NodeId source, Turn turn)
    {
        // This host may be the next owner, and must then know whether the runner has exited.
        if (item.State == ItemState.Running) host.Members.Exits?.Watch(item.Runner, turn);
        if (item.State == ItemState.Cancelled && Store.Index.Find(item.Key) is { } known && Store.Index.Running.Contains(known))
            Owner?.OnCancelledElsewhere(known.Item);
        Store.Merge(item, turn.Wall, source);
    }

    bool HasHandedOver(QueueSlots slots) =>
        links.Length > 0 && Array.TrueForAll(links, link => !link.Slots.Overlaps(slots) || link.HasCopied);

    void OnChanged(QueueEntry entry, NodeId source, bool isNew)
    {
        foreach (var link in links)
        {
            if (!link.Slots.Has(entry.Slot)) continue;
            if (isReceiving && isNew && entry.Item.State == ItemState.Waiting && link.IsBehind && link.Peer.Id != source)
                link.CopyLater(entry.Item.Key);
            else link.OnChanged(entry, isNew, link.Peer.Id == source);
        }
        Owner?.OnChanged(entry.Item);
    }

    /// <param name="tenure">What the peer has just said of itself.</param>
    QueueLink? LinkTo(NodeId peer, ulong tenure)
    {
        foreach (var link in links)
        {
            if (link.Peer.Id != peer) continue;
            link.OnTenure(tenure, Owner?.Responded ?? Store.Changes);
            return link;
        }
        return null;
    }
}
