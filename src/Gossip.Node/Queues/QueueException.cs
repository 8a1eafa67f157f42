namespace Gossip;

/// <summary>Why a call on a queue or a job failed.</summary>
public enum QueueError
{
    /// <summary>The item is larger than 256 KiB, or its headers than 8 KiB. Nothing was stored.</summary>
    TooLarge,

    /// <summary>The backlog is at one of its limits. Nothing was stored.</summary>
    Full,

    /// <summary>
    /// No response came, this host has stopped, or there are fewer hosts than <c>MinCopies</c>. The call may have taken effect.
    /// </summary>
    Unavailable,

    /// <summary>The item has used up its attempts.</summary>
    Failed,

    /// <summary>The item was cancelled.</summary>
    Cancelled,

    /// <summary>The item has finished, and its outcome is no longer kept.</summary>
    Expired,

    /// <summary>No live host has the item. It runs only if a host that had it returns with its disk.</summary>
    Lost,

    /// <summary>Several queues have a job with the id. Nothing was changed; repeat the call with the queue's name.</summary>
    Ambiguous,

    /// <summary>The finished job cannot run again, because its payload was not kept. See <see cref="QueueOptions.KeepPayloads"/>.</summary>
    NoPayload,
}

/// <summary>A call on a queue or a job failed.</summary>
public sealed class QueueException(QueueError error, string message) : Exception(message)
{
    /// <summary>The kind of failure.</summary>
    public QueueError Error { get; } = error;
}
