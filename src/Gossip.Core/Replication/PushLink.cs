using Gossip.Core.Primitives;

namespace Gossip.Core.Replication;

/// <param name="Bypasses">How many children before this one did not acknowledge the update.</param>
readonly record struct QueuedUpdate(RowUpdate Update, int Bypasses = 0);

/// <summary>A batch that awaits its acknowledgement.</summary>
sealed record SentBatch(ulong Seq, List<QueuedUpdate> Updates, bool IsFrame, Instant SentAt)
{
    public int Attempts { get; set; } = 1;
    public Instant Deadline { get; set; }
}

/// <summary>The updates for one child in the broadcast tree: those that wait, and those that it has not acknowledged yet.</summary>
sealed class PushLink(NodeId child)
{
    /// <summary>A child that is this far behind gets the rest from anti-entropy. The queue only refers to rows, at 100 B each.</summary>
    const int MaxQueued = 4096;

    OrderedDictionary<(Uid Row, NodeId End), QueuedUpdate>? queue;

    public NodeId Child => child;
    public List<SentBatch> Unacknowledged { get; } = [];

    /// <summary>From the first send of the last acknowledged datagram to its acknowledgement.</summary>
    public TimeSpan RoundTrip { get; set; }

    /// <summary>One frame is in flight at a time, so a slow child slows its link down and fills no buffer.</summary>
    public bool CanSend => queue is not null && !Unacknowledged.Exists(static batch => batch.IsFrame);

    /// <summary>A newer state of a row replaces the one that waits. An update that was sent before may be the older of the two.</summary>
    public void Add(in QueuedUpdate queued)
    {
        queue ??= [];
        var key = (queued.Update.Uid, queued.Update.End);
        if (queue.Count >= MaxQueued && !queue.ContainsKey(key)) return;
        if (queued.Bypasses == 0) queue[key] = queued;
        else queue.TryAdd(key, queued);
    }

    /// <summary>Empties the queue.</summary>
    public List<QueuedUpdate> TakeAll()
    {
        List<QueuedUpdate> all = queue is null ? [] : [.. queue.Values];
        queue = null;
        return all;
    }
}
