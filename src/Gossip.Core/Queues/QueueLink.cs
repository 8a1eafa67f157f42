using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <summary>Copies this host's items to one home of the queue. One push is in flight, and what changes meanwhile forms the next.</summary>
sealed class QueueLink
{
    readonly string queue;
    readonly QueueHost host;
    readonly QueueStore store;

    /// <summary>Each entry once, with the number of its earliest change that was not sent.</summary>
    readonly Queue<(QueueEntry Entry, long Change)> unsent = [];
    readonly HashSet<QueueEntry> isUnsent = [];
    (QueuePush Push, long Covers)? inFlight;
    Instant sendAt;
    ulong peerTenure;
    bool areKeysUnsent;

    public QueueLink(string queue, QueuePeer peer, QueueHost host, QueueStore store)
    {
        (this.queue, Peer, this.host, this.store) = (queue, peer, host, store);
        Restart();
    }

    public QueuePeer Peer { get; }

    /// <summary>How many of the store's changes are on the peer's disk. Negative until it has what was here before.</summary>
    public long Confirmed { get; private set; }

    /// <summary>The peer has everything.</summary>
    public bool IsDrained => Confirmed >= 0 && unsent.Count == 0 && !areKeysUnsent
        && (inFlight is not { Push: var push } || push.Items.Length + push.Expired.Length == 0);

    public void OnChanged(QueueEntry entry)
    {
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
        if (ack.Tenure == 0) sendAt = turn.Monotonic + host.Retry;
        else (inFlight, Confirmed, sendAt) = (null, covers, turn.Monotonic + QueueHost.Heartbeat);
    }

    /// <param name="needed">The change whose confirmation a response waits for.</param>
    public void Flush(ulong tenure, long needed, Turn turn)
    {
        // An empty push finds a peer that has dropped its copy while this host noticed no change.
        var isDue = turn.Monotonic >= sendAt && (inFlight is not null || store.Index.All.Count > 0);
        if (inFlight is null && (isDue || !IsDrained || Confirmed < needed)) (inFlight, isDue) = (NextPush(), true);
        if (isDue)
        {
            host.Send(Peer.Id, inFlight!.Value.Push with { Tenure = tenure }, turn);
            sendAt = turn.Monotonic + host.Resend;
        }
        if (inFlight is not null || store.Index.All.Count > 0) host.FlushAt(sendAt, turn);
    }

    (QueuePush, long) NextPush()
    {
        var batch = QueueLimits.TakeBatch(unsent, next => next.Entry.Item.Size);
        var items = new List<QueueItem>(batch.Length);
        foreach (var (entry, _) in batch)
        {
            isUnsent.Remove(entry);
            if (!entry.IsRemoved || entry.Item.IsFinal) items.Add(entry.Item);
        }
        var push = new QueuePush(queue, 0, host.NewToken(), areKeysUnsent ? store.Expired.Ranges : [], [.. items]);
        areKeysUnsent = false;
        return (push, unsent.TryPeek(out var left) ? left.Change - 1 : store.Changes);
    }

    void Restart()
    {
        (inFlight, Confirmed, areKeysUnsent) = (null, -1, true);
        unsent.Clear();
        isUnsent.Clear();
        foreach (var entry in store.Index.All)
        {
            unsent.Enqueue((entry, 0));
            isUnsent.Add(entry);
        }
    }
}
