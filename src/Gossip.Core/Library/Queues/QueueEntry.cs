namespace Gossip.Core.Queues;

/// <summary>An item that one host has in memory.</summary>
sealed class QueueEntry(QueueItem item)
{
    public static IComparer<QueueEntry> ByDue { get; } =
        Comparer<QueueEntry>.Create((a, b) => a.Due != b.Due ? a.Due.CompareTo(b.Due) : a.Item.Key.CompareTo(b.Item.Key));

    public QueueItem Item { get; set; } = item;

    public int Slot { get; } = item.Slot;

    /// <summary>Of its record in the node's log. Null while it is only a cached copy of a row on disk.</summary>
    public string? RecordKey { get; set; }

    /// <summary>The store's change that gave it that record.</summary>
    public long LoggedAt { get; set; }

    /// <summary>The store's last change of it.</summary>
    public long ChangedAt { get; set; }

    /// <summary>When the item's wait ends by this host's wall clock, in Unix milliseconds. A ready item's priority shifts it.</summary>
    public long Due { get; set; }

    /// <summary>Another entry with the same id.</summary>
    public QueueEntry? Twin { get; set; }

    public bool IsUnsaved { get; set; }

    /// <summary>The host no longer has the item. An entry that has only moved to disk is not removed.</summary>
    public bool IsRemoved { get; set; }
}
