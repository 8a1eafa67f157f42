using Gossip.Core.Membership;
using Gossip.Core.Primitives;

namespace Gossip.Core.Replication;

/// <param name="Bypasses">How many children before this one did not acknowledge the update.</param>
readonly record struct QueuedUpdate(RowUpdate Update, string Namespace, int Bypasses = 0);

/// <summary>A batch that awaits its acknowledgement.</summary>
sealed record SentBatch(ulong Seq, List<QueuedUpdate> Updates, bool IsFrame, Instant SentAt)
{
    public int Attempts { get; set; } = 1;
    public Instant Deadline { get; set; }
}

/// <summary>The updates for one child in the broadcast tree: those that wait, and those that it has not acknowledged yet.</summary>
sealed class PushLink(NodeId child)
{
    /// <summary>A child that is this far behind gets the rest from anti-entropy. The queue only refers to rows, at 150 B each.</summary>
    const int MaxQueued = 65_536;

    /// <summary>The rows of one ordinary change stay together.</summary>
    const int UpdatesPerTurn = 16;

    static readonly TimeSpan Busy = TimeSpan.FromMilliseconds(20);

    readonly FairQueue<(Uid Row, NodeId End)> order = new(UpdatesPerTurn);
    readonly Dictionary<(Uid Row, NodeId End), QueuedUpdate> queue = []; // never enumerated
    Instant measuredAt;

    public NodeId Child => child;
    public List<SentBatch> Unacknowledged { get; } = [];

    /// <summary>How long the child has lately taken to acknowledge. It rises at once, and falls slowly.</summary>
    public TimeSpan RoundTrip { get; private set; }

    public bool IsBusy => RoundTrip > Busy;

    /// <summary>
    /// One frame is in flight at a time, and to a busy child one batch of any kind. So a slow child gets fewer and larger batches, and
    /// fills no buffer.
    /// </summary>
    public bool CanSend =>
        queue.Count > 0 && (IsBusy ? Unacknowledged.Count == 0 : !Unacknowledged.Exists(static batch => batch.IsFrame));

    public void Measure(TimeSpan sample, Instant now)
    {
        RoundTrip = TimeSpan.FromTicks(Math.Clamp(sample.Ticks, RoundTrip.Ticks * 3 / 4, RoundTripFilter.Max.Ticks));
        measuredAt = now;
    }

    /// <summary>A batch was acknowledged twice, or after it was given up: the child was slow, and nothing was lost.</summary>
    public void OnLateAck(Instant now) => Measure(2 * (RoundTrip > Busy ? RoundTrip : Busy), now);

    /// <summary>Leaves do not acknowledge when it is quiet, so no sample would show that a load has ended.</summary>
    public void ForgetOldSamples(Instant now)
    {
        if (now - measuredAt > 2 * RoundTripFilter.Max) RoundTrip = TimeSpan.Zero;
    }

    /// <summary>A newer state of a row replaces the one that waits. An update that was sent before may be the older of the two.</summary>
    public void Add(in QueuedUpdate queued)
    {
        var key = (queued.Update.Uid, queued.Update.End);
        if (queue.Count < MaxQueued && queue.TryAdd(key, queued)) order.Enqueue(queued.Namespace, key);
        else if (queued.Bypasses == 0 && queue.ContainsKey(key)) queue[key] = queued;
    }

    /// <summary>The update whose turn it is; null for none.</summary>
    public QueuedUpdate? Peek() => queue.Count == 0 ? null : queue[order.Peek()];

    public void Dequeue() => queue.Remove(order.Dequeue());

    /// <summary>Frees the room that a burst has needed.</summary>
    public void Shrink() => queue.TrimExcess();

    /// <summary>Empties the queue.</summary>
    public List<QueuedUpdate> TakeAll()
    {
        List<QueuedUpdate> all = [];
        for (; Peek() is { } queued; Dequeue()) all.Add(queued);
        return all;
    }
}
