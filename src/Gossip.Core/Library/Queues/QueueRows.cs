using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Queues;

/// <summary>
/// The waiting items and dead letters of one queue that are in the <see cref="IItemStore"/>. An item leaves the log only when its row is
/// durable, and its row is deleted only when the log has it again. If a crash leaves both, the log's counts.
/// </summary>
sealed class QueueRows(string queue, QueueHost host, QueueStore store)
{
    static readonly BacklogKind[] Kinds = Enum.GetValues<BacklogKind>();

    static readonly (long, Dot) First = (long.MinValue, Dot.None), Never = (long.MaxValue, Dot.None);

    /// <summary>Those that have a row, outdated or not.</summary>
    readonly KeySet keys = new();

    /// <summary>Rows to delete once the store's change is durable.</summary>
    readonly Queue<(Dot Key, long Change)> outdated = [];

    /// <summary>For ready and for delayed items: no row of an owned slot that is not in memory comes earlier.</summary>
    readonly (long Due, Dot Key)[] earliest = [First, First];
    bool isMiscounted;

    public string Queue => queue;

    public bool IsEmpty => keys.Count == 0;

    public int Outdated => outdated.Count;

    /// <summary>An item could not be read, so the peers must send theirs again.</summary>
    public Action? Damaged { get; set; }

    /// <summary>After the log's items were loaded.</summary>
    public void Open()
    {
        foreach (var row in Kinds.SelectMany(List))
        {
            keys.Add(row.Key);
            if (store.Knows(row.Key)) OnOutdated(row.Key);
            else store.Count(ItemFacts.Of(row), 1);
        }
    }

    /// <summary>Of the items that are only on disk.</summary>
    public IEnumerable<ItemHeader> Headers() => IsEmpty ? [] : Kinds.SelectMany(List).Where(row => IsOnlyOnDisk(row.Key));

    /// <summary>Null unless the item is only on disk.</summary>
    public QueueItem? Read(Dot key)
    {
        if (!IsOnlyOnDisk(key)) return null;
        try
        {
            return QueueItem.Decode(host.Items!.Read(queue, key));
        }
        catch (Exception malformed) when (Codec.IsMalformed(malformed))
        {
            store.Backlog.Remove(key);
            OnOutdated(key);
            isMiscounted = true;
            return null;
        }
    }

    public QueueEntry? Load(Dot key, WallTime now)
    {
        if (Read(key) is not { } item) return null;
        var entry = new QueueEntry(item);
        store.Index.Add(entry, now);
        return entry;
    }

    public void Load(string id, WallTime now)
    {
        if (IsEmpty) return;
        foreach (var key in host.Items!.FindKeys(queue, id)) Load(key, now);
    }

    /// <summary>Loads the items with the id, but only the latest of its dead letters on disk.</summary>
    public void LoadCurrent(string id, WallTime now)
    {
        if (IsEmpty) return;
        var latest = Dot.None;
        foreach (var key in host.Items!.FindKeys(queue, id))
        {
            if (!store.Dead.Contains(key)) Load(key, now);
            else if (key.CompareTo(latest) > 0) latest = key;
        }
        if (latest != Dot.None) Load(latest, now);
    }

    /// <summary>Loads a page of ready or of delayed items, if a row may come before the first such entry in memory.</summary>
    public void LoadBefore(QueueEntry? first, BacklogKind kind, WallTime now)
    {
        if (!IsEmpty && earliest[(int)kind].CompareTo(first is null ? Never : OrderOf(first)) < 0) LoadPage(kind, now);
    }

    /// <summary>The owned slots or the due times have changed.</summary>
    public void ForgetOrder() => Array.Fill(earliest, First);

    public void Remove(Func<ItemHeader, bool> isUnwanted)
    {
        foreach (var row in Headers().Where(isUnwanted))
        {
            store.Count(ItemFacts.Of(row), -1);
            OnOutdated(row.Key);
        }
    }

    /// <summary>The item has changed, or is gone.</summary>
    public void OnOutdated(Dot key)
    {
        if (keys.Contains(key)) outdated.Enqueue((key, store.Changes));
    }

    /// <summary>The entries that may leave memory, those that will be needed last first. An owner keeps a page of the next ones.</summary>
    /// <param name="safe">Later changes of owned items may still have to be sent to a new home.</param>
    public IEnumerable<QueueEntry> Evictable(long safe)
    {
        var index = store.Index;
        var later = BeyondFirstPage(index.Delayed).Concat(BeyondFirstPage(index.Ready));
        return index.Others.Where(entry => entry.Item.State != ItemState.Running).OrderByDescending(entry => entry, QueueEntry.ByDue)
            .Concat(later).Where(entry => !entry.IsUnsaved && (entry.ChangedAt <= safe || !index.Owned.Has(entry.Slot)));

        IEnumerable<QueueEntry> BeyondFirstPage(SortedSet<QueueEntry> entries)
        {
            var bytes = 0L;
            return entries.Skip(1).SkipWhile(entry => (bytes += QueueIndex.BytesOf(entry.Item)) <= host.PageBytes).Reverse();
        }
    }

    /// <summary>Drops an entry from memory whose row is up to date.</summary>
    public void Evict(QueueEntry entry, Turn turn)
    {
        Check.That(keys.Contains(entry.Item.Key) && !entry.IsUnsaved);
        store.Index.Remove(entry);
        if (entry.RecordKey is { } logged) host.Records.Keep(logged, default, turn);
        entry.RecordKey = null;
        if (KindOf(entry.Item) is <= BacklogKind.Delayed and var kind && store.Index.Owned.Has(entry.Slot)
            && OrderOf(entry).CompareTo(earliest[(int)kind]) < 0)
            earliest[(int)kind] = OrderOf(entry);
    }

    public StoredItem RowOf(QueueEntry entry)
    {
        var (item, kind) = (entry.Item, KindOf(entry.Item));
        var header = new ItemHeader(
            item.Key, kind, (byte)entry.Slot, kind <= BacklogKind.Delayed ? entry.Due : 0, item.Body.Length, item.Details.KeyHash,
            item.Details.Sequence);
        return new StoredItem(queue, header, item.Id, item.Since.UnixMilliseconds, item.Wait, host.Records.Held[entry.RecordKey!]);
    }

    /// <param name="changedAt">The entry's, when its row was made.</param>
    public void OnPut(QueueEntry entry, long changedAt, Turn turn)
    {
        keys.Add(entry.Item.Key);
        if (entry.IsRemoved || entry.ChangedAt != changedAt) OnOutdated(entry.Item.Key);
        else Evict(entry, turn);
    }

    /// <summary>The next row that nothing needs any more, even after a crash.</summary>
    public Dot? TakeOutdated()
    {
        while (outdated.TryPeek(out var next) && next.Change <= store.Durable)
        {
            outdated.Dequeue();
            var isReplaced = store.Index.Find(next.Key) is { } entry
                ? entry.RecordKey is not null && entry.LoggedAt <= store.Durable
                : !store.Backlog.Contains(next.Key);
            if (isReplaced && keys.Contains(next.Key)) return next.Key;
        }
        return null;
    }

    public void OnDeleted(Dot key) => keys.Remove(key);

    /// <summary>Corrects the counts after a row could not be read, and reports it.</summary>
    public void Repair(Turn turn)
    {
        if (!isMiscounted) return;
        isMiscounted = false;
        var readable = new KeySet();
        readable.UnionWith(store.Backlog);
        store.ForgetRows();
        foreach (var row in Kinds.SelectMany(List).Where(row => readable.Contains(row.Key) && store.Index.Find(row.Key) is null))
            store.Count(ItemFacts.Of(row), 1);
        host.Pager.ReportDamage($"items of queue {queue} cannot be read", turn);
        Damaged?.Invoke();
    }

    void LoadPage(BacklogKind kind, WallTime now)
    {
        var bytes = 0L;
        earliest[(int)kind] = Never;
        foreach (var row in List(kind).Where(IsOwnedAndOnlyOnDisk))
        {
            if (bytes >= host.PageBytes / 2)
            {
                earliest[(int)kind] = (row.Due, row.Key);
                return;
            }
            if (Load(row.Key, now) is { } entry) bytes += QueueIndex.BytesOf(entry.Item);
        }
    }

    IEnumerable<ItemHeader> List(BacklogKind kind) => host.Items!.List(queue, kind);

    bool IsOnlyOnDisk(Dot key) => keys.Contains(key) && store.Backlog.Contains(key) && store.Index.Find(key) is null;

    bool IsOwnedAndOnlyOnDisk(ItemHeader row) => store.Index.Owned.Has(row.Slot) && IsOnlyOnDisk(row.Key);

    static (long, Dot) OrderOf(QueueEntry entry) => (entry.Due, entry.Item.Key);

    static BacklogKind KindOf(QueueItem item) => item.Stage switch
    {
        ItemStage.Failed => BacklogKind.Dead,
        ItemStage.Blocked => item.IsAwaiting ? BacklogKind.Awaiting : BacklogKind.Held,
        ItemStage.Delayed => BacklogKind.Delayed,
        _ => BacklogKind.Ready,
    };
}
