using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <summary>
/// Keeps a queue's items on its two homes. Whoever holds items pushes them to the homes. A host that is not a home drops its copy only
/// when both have confirmed all of it since it stopped being one, so two hosts can never drop on each other's word.
/// </summary>
sealed class QueueReplica
{
    readonly string queue;
    readonly QueueHost host;
    QueueLink[] links = [];

    public QueueReplica(string queue, QueueHost host)
    {
        (this.queue, this.host, Store) = (queue, host, new QueueStore(queue, host));
        Store.Changed = OnChanged;
        Offered = new OfferedItems(host, Store);
    }

    public QueueStore Store { get; }

    public OfferedItems Offered { get; }

    public IReadOnlyList<QueueLink> Links => links;

    /// <inheritdoc cref="QueuePush.Tenure"/>
    public ulong Tenure { get; private set; }

    /// <summary>Set while this host is the owner.</summary>
    public QueueOwner? Owner { get; private set; }

    /// <summary>How many of the store's changes are on the disks of both homes.</summary>
    public long Safe => links is [var backup] ? Math.Min(Store.Durable, backup.Confirmed) : Store.Durable;

    public bool IsHandedOver => Store.IsEmpty || Array.TrueForAll(links, link => link.IsDrained);

    public bool IsAlone => links.Length == 0;

    public void Place(QueuePlacement placement, Turn turn)
    {
        var self = host.Members.Self;
        var earlier = links;
        if (placement.IsHome(self) != (Tenure != 0)) (Tenure, links) = (Tenure == 0 ? host.NewToken() : 0, []);
        links =
        [
            .. placement.Homes.Where(home => home.Id != self)
                .Select(home => Array.Find(links, link => link.Peer == home)
                    ?? new QueueLink(queue, home, host, Store, Array.Find(earlier, link => link.Peer == home))),
        ];
        if (placement.Owner.Id == self) (Owner ??= new QueueOwner(queue, host, this)).Takeover.Place(placement, turn);
        else Owner = null;
    }

    public void OnPush(NodeId sender, in QueuePush push, Turn turn)
    {
        var ack = new QueuePushAck(queue, Tenure, push.Number);
        if (Tenure == 0)
        {
            host.Send(sender, ack, turn);
            return;
        }
        LinkTo(sender)?.OnTenure(push.Tenure);
        var (source, changes) = (push.Tenure == 0 ? NodeId.None : sender, Store.Changes);
        if (Store.MergeExpired(push.Expired))
            foreach (var link in links)
                if (link.Peer.Id != source) link.OnKeysExpired();
        foreach (var item in push.Items) Store.Merge(item, turn.Wall, source);
        Offered.OnPush(push, turn);
        if (Store.Changes > changes) Owner?.Takeover.OnProgress(turn);
        Store.Save(turn);
        host.Records.WhenDurable(turn, later => host.Send(sender, ack, later));
    }

    public void OnOffer(NodeId sender, in QueueOffer offer, Turn turn)
    {
        if (Tenure == 0) return;
        Offered.OnOffer(sender, offer.Keys, turn);
        var inventory = new QueueInventory(queue, Tenure, offer.Number, KeyRange.Covering(Store.Index.All));
        if (inventory.Keys.Length == 0) return;
        Store.Save(turn);
        host.Records.WhenDurable(turn, later => host.Send(sender, inventory, later));
    }

    public void OnInventory(NodeId sender, in QueueInventory inventory) => LinkTo(sender)?.OnInventory(inventory);

    public ItemsLeft CountLeft()
    {
        var staying = Array.FindAll(links, link => host.Members.Find(link.Peer.Id) is { IsLive: true, Capacity.IsStopping: false });
        return staying.Length == 0
            ? new ItemsLeft(0, Store.Index.Backlog)
            : new ItemsLeft(staying.Select(link => link.Missing).Aggregate(Enumerable.Intersect).Count(), 0);
    }

    public void OnAck(NodeId sender, in QueuePushAck ack, Turn turn) => LinkTo(sender)?.OnAck(ack, turn);

    /// <returns>Whether the sender has all that this host has, and this host does not act as the owner.</returns>
    public bool OnProbe(NodeId sender, in QueueProbe probe)
    {
        var link = LinkTo(sender);
        link?.OnTenure(probe.Tenure);
        return Store.IsEmpty || (Owner is null && link is { IsDrained: true });
    }

    public void Flush(Turn turn)
    {
        Owner?.Decide(turn);
        Offered.Flush(isHome: Tenure != 0, turn);
        if (Tenure == 0 && links.Length > 0 && IsHandedOver) Store.Clear();
        Store.Expire(turn);
        Store.Save(turn);
        if (Tenure != 0 || !Store.IsEmpty)
            foreach (var link in links) link.Flush(Tenure, Owner?.Needed ?? -1, turn);
        Owner?.Respond(turn);
        if (Store.Index.All.Count > 0) host.FlushAt(turn.Monotonic + QueueHost.Heartbeat, turn);
    }

    void OnChanged(QueueEntry entry, NodeId source, bool isNew)
    {
        foreach (var link in links)
            if (link.Peer.Id != source) link.OnChanged(entry, isNew);
        Owner?.OnChanged(entry.Item);
    }

    QueueLink? LinkTo(NodeId peer)
    {
        foreach (var link in links)
            if (link.Peer.Id == peer) return link;
        return null;
    }
}
