using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Replication;

/// <summary>
/// Sends writes down the <see cref="BroadcastTree"/> at once: about one message a node. Under load it sends at a limited rate, and the
/// updates that gather meanwhile share a batch. A batch that is not acknowledged is sent again, and then to the child's successor.
/// Anti-entropy repairs what is still missed.
/// </summary>
/// <remarks>Messages: <see cref="RowPush"/>, <see cref="RowPushAck"/>. Timer: PushDue.</remarks>
sealed class RowPusher(NodeTimings timings, Outbox outbox, IMemberList members, RandomStream random)
{
    /// <summary>With 10 % loss each way, one datagram in 150 is still unacknowledged after so many sends.</summary>
    const int MaxAttempts = 3;

    /// <summary>
    /// A frame with this many updates shows a burst, in which a child that lives is more likely busy than cut off. It gets so many
    /// timeouts, each longer than the last: 5 s on a local network. A bypass would only add to the load.
    /// </summary>
    const int BurstUpdates = 16, MaxWaitsInBurst = 4;

    /// <summary>A node that is cut off must not walk the whole ring.</summary>
    const int MaxBypasses = 3;

    /// <summary>More than this goes in one frame.</summary>
    const int MaxBytesByDatagram = 4 * RowPush.MaxDatagramBytes;

    /// <summary>Bytes of updates in a frame, unless a single one is larger. With its headers it fits a pooled buffer of 128 KiB.</summary>
    const int MaxFrameBytes = 120 * 1024;

    /// <summary>The slowest link on which a frame is not taken for lost: 8 Mbit/s.</summary>
    const double MinBytesPerSecond = 1e6;

    /// <summary>Batches that are remembered, so that one which is sent again is not forwarded again.</summary>
    const int MaxReceived = 256;

    static readonly TimeSpan LossRememberedFor = TimeSpan.FromMinutes(1);

    readonly SortedList<NodeId, PushLink> links = [];
    readonly PushLimit limit = new(timings);
    readonly List<Branch> branches = [];
    readonly List<QueuedUpdate> sending = [];
    readonly List<int> ends = []; // of the bytes of each update that is being sent
    readonly HashSet<(NodeId Sender, ulong Seq)> received = [];
    readonly Queue<(NodeId Sender, ulong Seq)> receivedInOrder = [];
    readonly WireBuffer scratch = new();
    ulong seq = random.Next() >> 34;
    Instant? wakesAt, lossAt;
    bool hasWork, wasDelayed;

    /// <summary>The namespace that a row belongs to; empty for none.</summary>
    public Func<Row, string> NamespaceOf { get; set; } = static _ => "";

    /// <summary>Queues a write of this node for all others. False if the tree cannot carry it, so that it must be gossiped.</summary>
    /// <param name="removed">The row that the update removes.</param>
    public bool TryPush(in RowUpdate update, Row? removed = null)
    {
        if (!FitsFrame(update.Row)) return false;
        Forward(update with { End = members.Self }, removed);
        return true;
    }

    public static bool FitsFrame(Row? row) => row is null || (row.Count <= Limits.Cells && RowCodec.Measure(row) <= RowCodec.PartMost);

    /// <summary>Whether the update ends here, as three in four do.</summary>
    public bool IsLeafFor(in RowUpdate update) => update.End == BroadcastTree.EmptyArcAfter(members.Self);

    /// <summary>Queues an update for the members up to its end.</summary>
    public void Forward(in RowUpdate update, Row? removed = null)
    {
        BroadcastTree.Split(members, update.End, branches);
        if (branches.Count > 0) Enqueue(new QueuedUpdate(update, (update.Row ?? removed) is { } row ? NamespaceOf(row) : ""));
    }

    /// <summary>Acknowledges a batch. False if it has arrived before.</summary>
    public bool Accept(in RowPush push, in Message message, Turn turn)
    {
        if (push.Seq == 0) return true;
        if (!push.IsFrame) outbox.Send(message.From, new RowPushAck(push.Seq), turn);
        else outbox.SendFrame(members.Find(message.Sender)?.Address ?? message.From, new RowPushAck(push.Seq), turn);
        if (!received.Add((message.Sender, push.Seq))) return false;
        receivedInOrder.Enqueue((message.Sender, push.Seq));
        if (receivedInOrder.Count > MaxReceived) received.Remove(receivedInOrder.Dequeue());
        return true;
    }

    public void OnAck(RowPushAck ack, NodeId sender, Turn turn)
    {
        if (!links.TryGetValue(sender, out var link)) return;
        if (link.Unacknowledged.Find(sent => sent.Seq == ack.Seq) is not { } batch)
        {
            link.OnLateAck(turn.Monotonic);
            return;
        }
        link.Unacknowledged.Remove(batch);
        if (batch.Attempts == 1 || batch.IsFrame) link.Measure(turn.Monotonic - batch.SentAt, turn.Monotonic); // Karn's rule
        hasWork |= link.CanSend;
    }

    /// <summary>Gives the arcs of a child that is gone to its successor.</summary>
    public void OnMemberGone(NodeId node)
    {
        if (!links.Remove(node, out var link)) return;
        foreach (var batch in link.Unacknowledged) Bypass(link, batch.Updates);
        Bypass(link, link.TakeAll());
    }

    public void OnTimer(NodeTimer timer, Turn turn)
    {
        if (wakesAt?.Ticks != (long)timer.Epoch) return; // an earlier one was set meanwhile
        wakesAt = null;
        foreach (var link in links.Values.Where(link => link.Unacknowledged.Count > 0).ToList())
        {
            foreach (var batch in link.Unacknowledged.ToList())
            {
                if (batch.Deadline <= turn.Monotonic) OnOverdue(link, batch, turn);
                else WakeAt(batch.Deadline, turn);
            }
        }
    }

    /// <summary>Sends what is queued, or waits for the rate limit. Call it at the end of every turn.</summary>
    public void Flush(Turn turn)
    {
        var now = turn.Monotonic;
        if (!hasWork) return;
        if (limit.SendsFrom is { } from && now < from)
        {
            wasDelayed = true;
            WakeAt(from, turn);
            return;
        }
        // Three nodes in four are leaves. While nothing gets lost, their acknowledgements would nearly double the cost of a write.
        var leavesAcknowledge = wasDelayed || now - lossAt < LossRememberedFor || now - members.LastMissedAck < LossRememberedFor;
        int batches = 0, toBusy = 0;
        for (var i = 0; i < links.Count; i++)
        {
            if (links.GetValueAtIndex(i) is not { CanSend: true } link) continue;
            var sent = SendQueue(link, leavesAcknowledge, turn);
            batches += sent;
            if (link.IsBusy || members.LagWith(link.Child) > TimeSpan.Zero) toBusy += sent;
        }
        if (batches > 0) limit.Spend(batches, areChildrenBusy: 2 * toBusy >= batches, now);
        hasWork = wasDelayed = false;
    }

    public void Shrink()
    {
        scratch.Reset();
        sending.TrimExcess();
        ends.TrimExcess();
        foreach (var link in links.Values) link.Shrink();
    }

    void Enqueue(in QueuedUpdate queued)
    {
        foreach (var (child, end) in branches)
        {
            if (child.Id == members.Self) continue;
            if (!links.TryGetValue(child.Id, out var link)) links.Add(child.Id, link = new PushLink(child.Id));
            link.Add(queued with { Update = queued.Update with { End = end } });
            hasWork = true;
        }
        branches.Clear();
    }

    /// <summary>Returns the number of batches sent.</summary>
    int SendQueue(PushLink link, bool leavesAcknowledge, Turn turn)
    {
        link.ForgetOldSamples(turn.Monotonic);
        var bytes = scratch;
        bytes.Clear();
        var needsFrame = false;
        for (; link.Peek() is { } queued; link.Dequeue())
        {
            var start = bytes.Length;
            queued.Update.AppendTo(bytes);
            if (start > 0 && bytes.Length > MaxFrameBytes) break; // the rest waits for the frame's acknowledgement
            sending.Add(queued);
            ends.Add(bytes.Length);
            needsFrame |= bytes.Length - start > RowPush.MaxDatagramBytes || bytes.Length > MaxBytesByDatagram;
        }

        var batches = 0;
        for (int first = 0, start = 0, next; first < ends.Count; first = next, start = ends[next - 1], batches++)
        {
            next = first + 1;
            while (next < ends.Count && (needsFrame || ends[next] - start <= RowPush.MaxDatagramBytes)) next++;
            Send(link, sending[first..next], bytes.WrittenMemory[start..ends[next - 1]], leavesAcknowledge, turn);
        }
        sending.Clear();
        ends.Clear();
        return link.CanSend ? batches + SendQueue(link, leavesAcknowledge, turn) : batches;
    }

    void Send(PushLink link, List<QueuedUpdate> updates, ReadOnlyMemory<byte> bytes, bool leavesAcknowledge, Turn turn)
    {
        var push = new RowPush(0, bytes);
        var leaf = BroadcastTree.EmptyArcAfter(link.Child);
        if (leavesAcknowledge || push.IsFrame || updates.Exists(queued => queued.Update.End != leaf))
        {
            push = push with { Seq = ++seq };
            var batch = new SentBatch(push.Seq, updates, push.IsFrame, turn.Monotonic);
            link.Unacknowledged.Add(batch);
            var frameTimeout = Timeouts.For(2 * members.RoundTrip(link.Child) + link.RoundTrip, timings.ProbeTimeout)
                + TimeSpan.FromSeconds(bytes.Length / MinBytesPerSecond);
            Await(link, batch, push.IsFrame ? frameTimeout : Timeout(link), turn);
        }
        Transmit(link, push, turn);
    }

    void OnOverdue(PushLink link, SentBatch batch, Turn turn)
    {
        if (batch is { IsFrame: true, Updates.Count: >= BurstUpdates, Attempts: < MaxWaitsInBurst }
            && members.Find(link.Child) is { IsReachable: true })
        {
            Await(link, batch, timings.ProbeTimeout * ++batch.Attempts, turn);
            return;
        }
        lossAt = turn.Monotonic;
        if (batch.IsFrame || batch.Attempts == MaxAttempts)
        {
            link.Unacknowledged.Remove(batch);
            Bypass(link, batch.Updates);
            hasWork |= link.CanSend;
            return;
        }
        var bytes = new WireBuffer(512);
        foreach (var queued in batch.Updates) queued.Update.AppendTo(bytes);
        Transmit(link, new RowPush(batch.Seq, bytes.WrittenMemory), turn);
        Await(link, batch, Timeout(link) * ++batch.Attempts, turn);
    }

    void Bypass(PushLink link, List<QueuedUpdate> updates)
    {
        foreach (var queued in updates.Where(queued => queued.Bypasses < MaxBypasses))
        {
            BroadcastTree.Bypass(members, link.Child, queued.Update.End, branches);
            Enqueue(queued with { Bypasses = queued.Bypasses + 1 });
        }
    }

    void Transmit(PushLink link, in RowPush push, Turn turn)
    {
        if (members.Find(link.Child) is not { } child) return;
        if (push.IsFrame) outbox.SendFrame(child.Address, push, turn);
        else outbox.Send(child.Address, push, turn);
    }

    /// <summary>40 ms on a local network.</summary>
    TimeSpan Timeout(PushLink link) => members.Timeout(link.Child, Timeouts.For(link.RoundTrip, timings.GossipInterval / 5));

    void Await(PushLink link, SentBatch batch, TimeSpan timeout, Turn turn)
    {
        batch.Deadline = turn.Monotonic + timeout + members.LagWith(link.Child);
        WakeAt(batch.Deadline, turn);
    }

    void WakeAt(Instant due, Turn turn)
    {
        if (wakesAt <= due) return;
        wakesAt = due;
        turn.Wake(new NodeTimer(NodeTimerKind.PushDue, Epoch: (ulong)due.Ticks), due - turn.Monotonic);
    }
}
