using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <summary>Copies this host's items to one home of the queue. One push is in flight, and what changes meanwhile forms the next.</summary>
sealed class QueueLink
{
    /// <summary>At 28 bytes each, these fit a datagram.</summary>
    const int DatagramRanges = 32;

    /// <summary>A first copy goes in at most this many runs of keys, so that an inventory of it stays small.</summary>
    const int MaxRuns = 256, MinRunLength = 16;

    /// <summary>An inventory sorts all keys, so the interval grows by its own length for this many items.</summary>
    const int ItemsPerOfferInterval = 50_000;

    static readonly TimeSpan OfferInterval = TimeSpan.FromMilliseconds(500);

    readonly string queue;
    readonly QueueHost host;
    readonly QueueStore store;

    /// <summary>Each entry once, with the number of its earliest change that was not sent.</summary>
    readonly Queue<(QueueEntry Entry, long Change)> unsent = [];
    readonly HashSet<QueueEntry> isUnsent = [], missing = [];
    readonly PushPace pace = new();
    (QueuePush Push, long Covers)? inFlight;
    (QueueEntry Entry, long Change)[] batch = [];
    int batchBytes;
    Instant sendAt, pushedAt, offerAt;
    ulong peerTenure, offerNumber;
    bool areKeysUnsent, hasOfferedAll;

    /// <param name="earlier">The link to the same peer before this host's own role changed.</param>
    public QueueLink(string queue, QueuePeer peer, QueueHost host, QueueStore store, QueueLink? earlier)
    {
        (this.queue, Peer, this.host, this.store) = (queue, peer, host, store);
        Restart();
        if (earlier is null) return;
        missing.IntersectWith(earlier.missing);
        peerTenure = earlier.peerTenure;
    }

    public QueuePeer Peer { get; }

    /// <summary>Unfinished entries of which the peer is not known to have any version.</summary>
    public IEnumerable<QueueEntry> Missing => missing.Where(entry => !entry.IsRemoved && !entry.Item.IsFinal);

    /// <summary>Since when the peer has confirmed no change, because it is silent or still gets its first copy.</summary>
    public Instant? WaitsSince { get; private set; }

    /// <summary>How many of the store's changes are on the peer's disk. Negative until it has what was here before.</summary>
    public long Confirmed { get; private set; }

    /// <summary>The peer has everything.</summary>
    public bool IsDrained => Confirmed >= 0 && unsent.Count == 0 && !areKeysUnsent
        && (inFlight is not { Push: var push } || push.Items.Length + push.Expired.Length == 0);

    public void OnChanged(QueueEntry entry, bool isNew)
    {
        if (isNew) missing.Add(entry);
        if (isUnsent.Add(entry)) unsent.Enqueue((entry, store.Changes));
    }

    public void OnKeysExpired() => areKeysUnsent = true;

    public void OnTenure(ulong tenure)
    {
        if (tenure == 0) return;
        if (peerTenure != 0 && peerTenure != tenure) Restart();
        peerTenure = tenure;
    }

    public void OnAck(in QueuePushAck ack, Turn turn)
    {
        OnTenure(ack.Tenure);
        if (inFlight is not var (push, covers) || push.Number != ack.Number) return;
        if (ack.Tenure == 0)
        {
            offerAt = sendAt = turn.Monotonic + host.Retry;
            hasOfferedAll = false;
            return;
        }
        (inFlight, Confirmed, sendAt) = (null, covers, turn.Monotonic + QueueHost.Heartbeat);
        pace.OnConfirmed(batchBytes, turn.Monotonic - pushedAt);
        foreach (var (entry, _) in batch) missing.Remove(entry);
        batch = [];
        if (Confirmed >= 0) WaitsSince = null;
    }

    /// <summary>Skips what the peer got from other hosts. Its copy of an item that never changed cannot be older than this one.</summary>
    public void OnInventory(in QueueInventory inventory)
    {
        OnTenure(inventory.Tenure);
        if (inventory.Number != offerNumber) return;
        var held = ExpiredKeys.Of(inventory.Keys);
        missing.RemoveWhere(entry => held.Contains(entry.Item.Key));
        for (var left = unsent.Count; left > 0; left--)
        {
            var next = unsent.Dequeue();
            if (next.Entry.Item.Version == 0 && held.Contains(next.Entry.Item.Key)) isUnsent.Remove(next.Entry);
            else unsent.Enqueue(next);
        }
    }

    /// <param name="needed">The change whose confirmation a response waits for.</param>
    public void Flush(ulong tenure, long needed, Turn turn)
    {
        if (Confirmed < 0 && store.Index.Backlog > 0 && turn.Monotonic >= offerAt) Offer(turn);
        // An empty push finds a peer that has dropped its copy while this host noticed no change.
        var isDue = turn.Monotonic >= sendAt && (inFlight is not null || store.Index.All.Count > 0);
        if (inFlight is null && (isDue || !IsDrained || Confirmed < needed)) (inFlight, isDue) = (NextPush(turn), true);
        if (isDue)
        {
            host.Send(Peer.Id, inFlight!.Value.Push with { Tenure = tenure }, turn);
            sendAt = turn.Monotonic + host.Resend + pace.TransferTime(batchBytes);
        }
        if (inFlight is not null || store.Index.All.Count > 0) host.FlushAt(sendAt, turn);
    }

    /// <summary>By datagram, so that the peer learns what it lacks even if no stream works.</summary>
    void Offer(Turn turn)
    {
        if (host.Members.Find(Peer.Id) is not { } member || !member.Supports(Protocol.QueueOffers)) return;
        offerAt = turn.Monotonic + (OfferInterval * (1 + (store.Index.All.Count / ItemsPerOfferInterval)));
        var keys = KeyRange.Covering(Missing);
        KeyRange[] longest = [.. keys.OrderByDescending(range => range.Last - range.First.Seq).Take(DatagramRanges)];
        host.SendDatagram(member, new QueueOffer(queue, offerNumber, longest), turn);
        if (!hasOfferedAll && keys.Length > 0) host.Send(Peer.Id, new QueueOffer(queue, offerNumber, keys), turn);
        hasOfferedAll = true;
    }

    (QueuePush, long) NextPush(Turn turn)
    {
        batch = QueueLimits.TakeBatch(unsent, next => next.Entry.Item.Size, pace.BatchBytes);
        var items = new List<QueueItem>(batch.Length);
        foreach (var (entry, _) in batch)
        {
            isUnsent.Remove(entry);
            if (!entry.IsRemoved || entry.Item.IsFinal) items.Add(entry.Item);
        }
        var push = new QueuePush(queue, 0, host.NewToken(), areKeysUnsent ? store.Expired.Ranges : [], [.. items]);
        areKeysUnsent = false;
        batchBytes = items.Sum(item => item.Size);
        pushedAt = turn.Monotonic;
        WaitsSince ??= pushedAt;
        return (push, unsent.TryPeek(out var left) ? left.Change - 1 : store.Changes);
    }

    void Restart()
    {
        (inFlight, Confirmed, areKeysUnsent) = (null, -1, true);
        offerNumber = host.NewToken();
        offerAt = default;
        hasOfferedAll = false;
        unsent.Clear();
        isUnsent.Clear();
        missing.Clear();
        foreach (var entry in InCopyOrder(store.Index.All))
        {
            unsent.Enqueue((entry, 0));
            isUnsent.Add(entry);
            missing.Add(entry);
        }
    }

    /// <summary>
    /// Unfinished items go first, because time may run out. Each link has its own random order, and the homes pass items on to each
    /// other, so the links of two stopping hosts share the work.
    /// </summary>
    IEnumerable<QueueEntry> InCopyOrder(IReadOnlyCollection<QueueEntry> entries) => entries.Where(entry => !entry.Item.IsFinal)
        .Order(QueueEntry.ByKey).Chunk(Math.Max(MinRunLength, entries.Count / MaxRuns))
        .OrderBy(run => StableHash.Mix(offerNumber, run[0].Item.Key.Seq)).SelectMany(run => run)
        .Concat(entries.Where(entry => entry.Item.IsFinal));
}
