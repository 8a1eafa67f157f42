using Gossip.Core.Primitives;

namespace Gossip.Core.Queues;

/// <summary>The entries of one queue that are in memory, by key, id and state.</summary>
sealed class QueueIndex
{
    /// <summary>What an entry takes besides its payload, roughly.</summary>
    const int EntryBytes = 700;

    readonly Dictionary<Dot, QueueEntry> byKey = [];
    readonly Dictionary<string, QueueEntry> byId = new(StringComparer.Ordinal);

    /// <summary>By their enqueue's ticket. An id can have 100,000 finished jobs, and a call by id must not visit them all.</summary>
    readonly Dictionary<ulong, QueueEntry> earlierJobs = [];

    /// <summary>The slots of which this host gives out items.</summary>
    public QueueSlots Owned { get; private set; }

    /// <summary>Only of the owned slots.</summary>
    public SortedSet<QueueEntry> Ready { get; } = new(QueueEntry.ByDue);

    /// <summary>Only of the owned slots.</summary>
    public SortedSet<QueueEntry> Delayed { get; } = new(QueueEntry.ByDue);

    /// <summary>Only of the owned slots.</summary>
    public HashSet<QueueEntry> Running { get; } = [];

    /// <summary>Dead letters, blocked items, and the unfinished items of other owners.</summary>
    public HashSet<QueueEntry> Others { get; } = [];

    public SortedSet<QueueEntry> Finished { get; } = new(QueueEntry.ByDue);

    /// <summary>The finished entries that have kept their payload.</summary>
    public SortedSet<QueueEntry> WithPayload { get; } = new(QueueEntry.ByDue);

    public IReadOnlyCollection<QueueEntry> All => byKey.Values;

    public IEnumerable<QueueEntry> Unfinished => Ready.Concat(Delayed).Concat(Running).Concat(Others);

    /// <summary>The memory that the unfinished entries take.</summary>
    public long BacklogBytes { get; private set; }

    public long ResultBytes { get; private set; }

    public static int BytesOf(QueueItem item) => EntryBytes + item.Body.Length + item.Details.VariableBytes;

    public QueueEntry? Find(Dot key) => byKey.GetValueOrDefault(key);

    /// <summary>The first entry with the id. Others follow through <see cref="QueueEntry.Twin"/>.</summary>
    public QueueEntry? Find(string id) => byId.GetValueOrDefault(id);

    /// <summary>An entry that is no longer found by its id, because a later job with that id has ended in the same way.</summary>
    public QueueEntry? FindEarlierJob(ulong enqueuedBy) => earlierJobs.GetValueOrDefault(enqueuedBy);

    public void Own(QueueSlots slots)
    {
        QueueEntry[] entries = [.. Unfinished];
        foreach (var entry in entries) SetOf(entry).Remove(entry);
        Owned = slots;
        foreach (var entry in entries) SetOf(entry).Add(entry);
    }

    public void Add(QueueEntry entry, WallTime now)
    {
        byKey.Add(entry.Item.Key, entry);
        entry.Twin = Find(entry.Item.Id);
        byId[entry.Item.Id] = entry;
        Enter(entry, now);
    }

    public void Update(QueueEntry entry, QueueItem next, WallTime now)
    {
        Leave(entry);
        entry.Item = next;
        Enter(entry, now);
    }

    public void Remove(QueueEntry entry)
    {
        Leave(entry);
        byKey.Remove(entry.Item.Key);
        if (IsEarlierJob(entry)) earlierJobs.Remove(entry.Item.EnqueuedBy);
        else Unlink(entry);
    }

    bool IsEarlierJob(QueueEntry entry) => FindEarlierJob(entry.Item.EnqueuedBy) == entry;

    void UnlinkEarlierJob(QueueEntry entry)
    {
        if (!MayUnlink(entry.Item) || IsEarlierJob(entry)) return;
        for (var twin = Find(entry.Item.Id); twin is not null; twin = twin.Twin)
        {
            if (twin == entry || twin.Slot != entry.Slot || twin.Item.State != entry.Item.State || !MayUnlink(twin.Item)) continue;
            var earlier = OrderOf(twin.Item).CompareTo(OrderOf(entry.Item)) < 0 ? twin : entry;
            if (earlierJobs.TryAdd(earlier.Item.EnqueuedBy, earlier)) Unlink(earlier);
            return;
        }

        // A repeated cancellation or retry finds the item that it has changed by its id.
        static bool MayUnlink(QueueItem item) => item is { IsFinal: true, ChangedBy: 0, Details.IsUniqueWhileActive: true };

        static (long, Dot) OrderOf(QueueItem item) => (item.Since.UnixMilliseconds, item.Key);
    }

    void Unlink(QueueEntry entry)
    {
        var before = byId[entry.Item.Id];
        if (before != entry)
        {
            while (before.Twin != entry) before = before.Twin!;
            before.Twin = entry.Twin;
        }
        else if (entry.Twin is { } twin) byId[entry.Item.Id] = twin;
        else byId.Remove(entry.Item.Id);
        entry.Twin = null;
    }

    void Enter(QueueEntry entry, WallTime now)
    {
        var item = entry.Item;
        // A timestamp from a clock that is ahead must not extend the wait.
        entry.Due = Math.Min(item.Since.UnixMilliseconds, now.UnixMilliseconds) + item.Wait;
        // One step of priority outweighs any age, so one number orders the ready items, on disk too.
        if (item.Stage == ItemStage.Ready) entry.Due -= (long)item.Details.Priority << 44;
        SetOf(entry).Add(entry);
        if (!item.Details.Payload.IsEmpty) WithPayload.Add(entry);
        Count(item, 1);
        UnlinkEarlierJob(entry);
    }

    void Leave(QueueEntry entry)
    {
        SetOf(entry).Remove(entry);
        if (!entry.Item.Details.Payload.IsEmpty) WithPayload.Remove(entry);
        Count(entry.Item, -1);
    }

    void Count(QueueItem item, int sign)
    {
        if (item.IsFinal) ResultBytes += sign * (item.Body.Length + item.Details.Payload.Length + item.Details.VariableBytes);
        else BacklogBytes += sign * BytesOf(item);
    }

    ISet<QueueEntry> SetOf(QueueEntry entry) =>
        entry.Item.IsFinal ? Finished
        : entry.Item.Stage is ItemStage.Failed or ItemStage.Blocked || !Owned.Has(entry.Slot) ? Others
        : entry.Item.State == ItemState.Running ? Running
        : entry.Item.Wait > 0 ? Delayed
        : Ready;
}
