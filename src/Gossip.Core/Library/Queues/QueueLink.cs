using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <summary>
/// Copies this host's items of some slots to one of their homes. One push is in flight. The next takes what has changed meanwhile, and
/// then as much of the <see cref="FirstCopy"/> as fits, so a large backlog does not hold up new items. A stopping host sends its
/// first copy in several pushes at once.
/// </summary>
sealed class QueueLink
{
    /// <param name="Covers">The store's last change that the peer has with this push and the earlier ones.</param>
    /// <param name="BytesAhead">Of the pushes that were in flight when it was sent.</param>
    readonly record struct SentPush(QueuePush Push, long Covers, bool EndsCopy, int Bytes, int BytesAhead, Instant At);

    /// <summary>At 28 bytes each, these fit a datagram.</summary>
    const int DatagramRanges = 32;

    /// <summary>An inventory lists all keys, so the interval grows by its own length for this many items.</summary>
    const int ItemsPerOfferInterval = 50_000;

    static readonly TimeSpan OfferInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>A confirmation is recent for four of its round trips, and at least for this time.</summary>
    static readonly TimeSpan MinRecent = TimeSpan.FromMilliseconds(25);

    readonly string queue;
    readonly QueueHost host;
    readonly QueueStore store;

    /// <summary>Each entry once, with the number of its earliest change that was not sent.</summary>
    readonly Queue<(QueueEntry Entry, long Change)> unsent = [];
    readonly HashSet<QueueEntry> isUnsent = [];
    readonly PushPace pace = new();
    readonly HandoverWindow window = new();
    readonly Queue<SentPush> inFlight = [];
    FirstCopy? copy;
    ExpiredKeys peerHas = new();
    long confirmed, lastChange;
    int bytesInFlight;
    Instant sendAt, offerAt, recentUntil;
    ulong peerTenure, offerNumber;
    bool areKeysUnsent, hasOfferedAll, hasSentComplete;

    /// <param name="earlier">The link to the same peer before the slots of either host changed.</param>
    /// <param name="safe">The store's changes after this one have responses waiting for them.</param>
    public QueueLink(string queue, QueuePeer peer, QueueSlots slots, QueueHost host, QueueStore store, QueueLink? earlier, long safe)
    {
        (this.queue, Peer, Slots, this.host, this.store) = (queue, peer, slots, host, store);
        Restart(safe);
        if (earlier is null) return;
        Delivered = earlier.Delivered.Where(Missing.Contains);
        Missing.ExceptWith(Delivered);
        peerTenure = earlier.peerTenure;
    }

    public QueuePeer Peer { get; }

    public QueueSlots Slots { get; }

    /// <summary>Unfinished items of which the peer is not known to have any version.</summary>
    public KeySet Missing { get; private set; } = new();

    /// <summary>The other unfinished items.</summary>
    public KeySet Delivered { get; private set; } = new();

    /// <summary>Since when the peer has been silent, or has been getting its first copy.</summary>
    public Instant? CopyWaitsSince { get; private set; }

    /// <summary>Since when the peer has confirmed nothing.</summary>
    public Instant? WaitsSince { get; private set; }

    /// <summary>The peer's disk has the store's changes up to this one, apart from those that belong to the first copy.</summary>
    public long Confirmed => confirmed >= lastChange ? store.Changes : confirmed;

    /// <summary>The peer has all that was here when the link began.</summary>
    public bool HasCopied => copy is null;

    /// <summary>More than a page of items waits to be sent, at a kilobyte each.</summary>
    public bool IsBehind => unsent.Count * 1024L >= host.PageBytes;

    /// <inheritdoc cref="QueuePushAck.IsFull"/>
    public bool IsPeerFull { get; private set; }

    /// <summary>The peer has everything.</summary>
    public bool IsDrained => HasCopied && unsent.Count == 0 && !areKeysUnsent
        && inFlight.All(sent => sent.Push.Items.Length + sent.Push.Expired.Length == 0);

    bool UsesWindow => host.IsStopping && copy is { IsDone: false };

    bool HasRoom => UsesWindow && window.HasRoom(inFlight.Count, bytesInFlight);

    TimeSpan ResendAfter => host.Resend + pace.TransferTime(bytesInFlight);

    public bool HasJustConfirmed(Instant now) => now < recentUntil;

    /// <param name="isFromPeer">It needs no copy, though its own may not be durable yet.</param>
    public void OnChanged(QueueEntry entry, bool isNew, bool isFromPeer)
    {
        var key = entry.Item.Key;
        if (entry.Item.IsFinal || isFromPeer) Missing.Remove(key);
        if (entry.Item.IsFinal) Delivered.Remove(key);
        else if (isFromPeer) Delivered.Add(key);
        else if (isNew) Missing.Add(key);
        if (!isFromPeer || store.Index.Owned.Has(entry.Slot)) lastChange = store.Changes;
        if (!isFromPeer && isUnsent.Add(entry)) unsent.Enqueue((entry, store.Changes));
    }

    /// <summary>This host now responds for items that came from the peer, whose own copy may not be durable yet.</summary>
    public void RequireConfirmation() => lastChange = store.Changes;

    /// <summary>Passes on another host's item without keeping it in memory until then.</summary>
    public void CopyLater(Dot key)
    {
        Missing.Add(key);
        (copy ??= new FirstCopy(store, QueueSlots.None, new KeySet(), 0)).Add(key);
    }

    public void OnKeysExpired(bool isFromPeer)
    {
        areKeysUnsent |= !isFromPeer;
        Missing.RemoveWhere(store.Expired.Contains);
    }

    public void OnTenure(ulong tenure, long safe)
    {
        if (tenure == 0) return;
        if (peerTenure != 0 && peerTenure != tenure) Restart(safe);
        peerTenure = tenure;
    }

    public void OnAck(in QueuePushAck ack, Turn turn)
    {
        // Acks come in order. After a loss, all pushes are sent again.
        if (!inFlight.TryPeek(out var sent) || sent.Push.Number != ack.Number) return;
        if (ack.Tenure == 0)
        {
            offerAt = sendAt = turn.Monotonic + host.Retry;
            hasOfferedAll = false;
            return;
        }
        inFlight.Dequeue();
        bytesInFlight -= sent.Bytes;
        confirmed = sent.Covers;
        sendAt = turn.Monotonic + (inFlight.Count == 0 ? QueueHost.Heartbeat : ResendAfter);
        WaitsSince = inFlight.Count == 0 ? null : turn.Monotonic;
        IsPeerFull = ack.IsFull;
        var recentFor = 4 * (turn.Monotonic - sent.At);
        recentUntil = turn.Monotonic + (recentFor > MinRecent ? recentFor : MinRecent);
        pace.OnConfirmed(sent.BytesAhead + sent.Bytes, turn.Monotonic - sent.At);
        window.OnConfirmed(sent.BytesAhead + sent.Bytes, turn.Monotonic - sent.At);
        foreach (var item in sent.Push.Items)
            if (Missing.Remove(item.Key)) Delivered.Add(item.Key);
        if (sent.EndsCopy && inFlight.Count == 0 && copy is { IsDone: true }) (copy, peerHas) = (null, new ExpiredKeys());
        if (HasCopied) CopyWaitsSince = null;
    }

    /// <summary>Skips what the peer got from other hosts. Its copy of an item that never changed cannot be older than this one.</summary>
    public void OnInventory(in QueueInventory inventory)
    {
        if (inventory.Number != offerNumber || HasCopied) return;
        peerHas.Add(inventory.Keys);
        var held = Missing.Where(peerHas.Contains);
        Missing.ExceptWith(held);
        Delivered.UnionWith(held);
    }

    /// <param name="needed">The change whose confirmation a response waits for.</param>
    /// <param name="isComplete">This host has <see cref="QueueReplica.Complete"/> for the link's slots.</param>
    public void Flush(ulong tenure, long needed, bool isComplete, Turn turn)
    {
        if (!HasCopied && store.Backlog.Count > 0 && turn.Monotonic >= offerAt) Offer(turn);
        // An empty push finds a peer that has dropped its copy while this host noticed no change.
        var isDue = turn.Monotonic >= sendAt && (inFlight.Count > 0 || store.HasItems || IsPeerFull);
        isComplete = isComplete && host.ReadsViews(Peer.Id);
        var hasNews = !IsDrained || Confirmed < needed || (isComplete && !hasSentComplete);
        if (inFlight.Count == 0 && (isDue || hasNews)) SendNext(tenure, isComplete, turn);
        else if (isDue)
            foreach (var sent in inFlight) Send(sent.Push, tenure, turn);

        // One push in a turn, because reading a whole window from the disk would hold up votes and calls for seconds.
        if (HasRoom) SendNext(tenure, isComplete, turn);
        if (HasRoom) host.FlushSoon(turn);
        if (inFlight.Count > 0 || store.HasItems || IsPeerFull) host.FlushAt(sendAt, turn);
    }

    void SendNext(ulong tenure, bool isComplete, Turn turn)
    {
        var next = NextPush(turn);
        hasSentComplete = isComplete && unsent.Count == 0 && copy is not { IsDone: false };
        if (hasSentComplete) next = next with { Push = next.Push with { IsComplete = true } };
        inFlight.Enqueue(next);
        bytesInFlight += next.Bytes;
        Send(next.Push, tenure, turn);
    }

    void Send(in QueuePush push, ulong tenure, Turn turn)
    {
        host.Send(Peer.Id, push with { Tenure = tenure }, turn);
        sendAt = turn.Monotonic + ResendAfter;
    }

    /// <summary>By datagram, so that the peer learns what it lacks even if no stream works.</summary>
    void Offer(Turn turn)
    {
        if (host.Members.Find(Peer.Id) is not { } member) return;
        offerAt = turn.Monotonic + (OfferInterval * (1 + ((store.Backlog.Count + store.Index.Finished.Count) / ItemsPerOfferInterval)));
        var keys = ExpiredKeys.Of(Missing.Ranges()).Ranges;
        KeyRange[] longest = [.. keys.OrderByDescending(range => range.Last - range.First.Seq).Take(DatagramRanges)];
        host.SendDatagram(member, new QueueOffer(queue, offerNumber, longest) { Slots = Slots }, turn);
        if (!hasOfferedAll && keys.Length > 0) host.Send(Peer.Id, new QueueOffer(queue, offerNumber, keys) { Slots = Slots }, turn);
        hasOfferedAll = true;
    }

    SentPush NextPush(Turn turn)
    {
        List<QueueItem> items = [];
        var batchBytes = 0;
        var maxBytes = UsesWindow ? window.BatchBytes : pace.BatchBytes;
        while (unsent.TryPeek(out var next) && TryAdd(next.Entry is { IsRemoved: true, Item.IsFinal: false } ? null : next.Entry.Item))
            isUnsent.Remove(unsent.Dequeue().Entry);
        // The number of reads is bounded as well, because most may be skipped.
        for (var reads = 0; reads < QueueLimits.BatchCount && copy is { IsDone: false } && TryAdd(copy.Peek()); reads++) copy.Advance();
        var push = new QueuePush(queue, 0, host.NewToken(), areKeysUnsent ? store.Expired.Ranges : [], [.. items]) { Slots = Slots };
        areKeysUnsent = false;
        WaitsSince ??= turn.Monotonic;
        CopyWaitsSince ??= turn.Monotonic;
        var covers = unsent.TryPeek(out var left) ? left.Change - 1 : store.Changes;
        return new SentPush(push, covers, copy is { IsDone: true } && unsent.Count == 0, batchBytes, bytesInFlight, turn.Monotonic);

        bool TryAdd(QueueItem? item)
        {
            if (item is null || (item.Version == 0 && peerHas.Contains(item.Key))) return true;
            if (items.Count == QueueLimits.BatchCount || (items.Count > 0 && batchBytes + item.Size > maxBytes)) return false;
            items.Add(item);
            batchBytes += item.Size;
            return true;
        }
    }

    void Restart(long safe)
    {
        inFlight.Clear();
        bytesInFlight = 0;
        confirmed = -1;
        lastChange = store.Changes;
        areKeysUnsent = true;
        (offerNumber, offerAt, hasOfferedAll, peerHas) = (host.NewToken(), default, false, new ExpiredKeys());
        (Missing, Delivered) = (store.BacklogIn(Slots), new KeySet());
        copy = new FirstCopy(store, Slots, Missing, offerNumber);
        unsent.Clear();
        isUnsent.Clear();
        var owned = Slots & store.Index.Owned;
        foreach (var entry in store.Index.All)
        {
            // A key that is taken must not wait for the whole backlog, in case this host is lost too.
            var holdsKey = entry.Item.State == ItemState.Running && Slots.Has(entry.Slot);
            if (!holdsKey && (entry.ChangedAt <= safe || !owned.Has(entry.Slot))) continue;
            unsent.Enqueue((entry, safe + 1));
            isUnsent.Add(entry);
        }
    }
}
