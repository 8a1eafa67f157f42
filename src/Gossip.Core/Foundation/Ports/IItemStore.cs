using Gossip.Core.Primitives;

namespace Gossip.Core.Ports;

/// <summary>The numbers are stored.</summary>
enum BacklogKind : byte
{
    /// <summary>Waits without a delay.</summary>
    Ready,
    Delayed,
    Dead,

    /// <summary>Waits for an item with its key, or is a schedule without a next tick.</summary>
    Held,

    /// <summary>Waits for other jobs to succeed.</summary>
    Awaiting,
}

/// <summary>What is known of a stored queue item without reading it.</summary>
/// <param name="Slot">From a hash of its id or the user's key. It decides the item's shard.</param>
/// <param name="Due">In Unix milliseconds, and for a ready item shifted by its priority. 0 unless it is ready or delayed.</param>
/// <param name="Bytes">Of its payload.</param>
/// <param name="KeyHash">Of the user's key, or 0. <paramref name="Sequence"/> orders the items of one key.</param>
readonly record struct ItemHeader(Dot Key, BacklogKind Kind, byte Slot, long Due, int Bytes, ulong KeyHash = 0, long Sequence = 0);

/// <param name="Since">With <paramref name="Wait"/>, for <see cref="ItemWrite.Retime"/>.</param>
/// <param name="Record">The encoded item.</param>
readonly record struct StoredItem(string Queue, ItemHeader Header, string Id, long Since, long Wait, ReadOnlyMemory<byte> Record);

/// <summary>One transaction. No key occurs twice in it, and a put replaces the item with its key.</summary>
/// <param name="Generation">Becomes the store's.</param>
/// <param name="Retime">If set, each delayed item becomes due at min(Since, Retime) + Wait.</param>
sealed record ItemWrite(ulong Generation, StoredItem[] Puts, (string Queue, Dot Key)[] Deletes, WallTime? Retime)
{
    /// <summary>The puts may use a reserve of the disk, because they would take even more of it in the log.</summary>
    public bool IsUrgent { get; init; }
}

/// <summary>The driver's response to an <see cref="ItemWrite"/>.</summary>
/// <param name="Error">Null if the write is durable. Otherwise why nothing was written.</param>
sealed record ItemsWritten(string? Error) : DisklessRequest;

/// <summary>
/// The part of the queues' backlogs that is not kept in memory. Core reads it within a turn, and writes it through an effect, one write
/// at a time. A read sees every confirmed write, and may see the open one. Reads leave out what is damaged. They wait out
/// other errors, or end the node.
/// </summary>
interface IItemStore
{
    /// <summary>Of the last write before the store was opened; 0 for a new store.</summary>
    ulong Generation { get; }

    /// <summary>Why a read has left something out, or null.</summary>
    string? Damage { get; }

    /// <summary>The bytes of its disk that are free, or taken by the node's log and snapshot.</summary>
    long LogRoom { get; }

    /// <summary>The queues that had items when the store was opened.</summary>
    IReadOnlyList<string> Queues { get; }

    /// <summary>Ordered by due time and key, and read only as far as it is enumerated. Other reads may be made meanwhile.</summary>
    IEnumerable<ItemHeader> List(string queue, BacklogKind kind);

    /// <summary>The keys of the items with this id, and rarely of others.</summary>
    IReadOnlyList<Dot> FindKeys(string queue, string id);

    /// <summary>The item's record, in memory of its own. Empty if there is none.</summary>
    ReadOnlyMemory<byte> Read(string queue, Dot key);
}
