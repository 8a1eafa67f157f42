using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Turns;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Queues;

/// <summary>
/// This host's copy of one queue. Every change is first one of the node's <see cref="OwnRecords"/>, which every release reads and keeps.
/// Items that then wait for long move on to the <see cref="QueueRows"/>.
/// </summary>
sealed class QueueStore
{
    public const string Prefix = "queue/";
    const string ExpiredName = "expired";

    /// <summary>Finished items expire in batches, because each batch rewrites the ranges.</summary>
    const int ExpiryBatch = 1024;

    readonly string queue;
    readonly QueueHost host;
    readonly List<QueueEntry> unsaved = [];
    readonly long[] lastChanges = new long[QueueSlots.Total];
    readonly KeySet[] byStage = [.. Enum.GetValues<ItemStage>().Select(_ => new KeySet())];
    bool areKeysUnsaved;
    Instant expireAt;

    public QueueStore(string queue, QueueHost host)
    {
        (this.queue, this.host) = (queue, host);
        Rows = new QueueRows(queue, host, this);
    }

    public QueueIndex Index { get; } = new();

    public QueueRows Rows { get; }

    public QueueCounts Counts { get; } = new();

    /// <summary>The keys of the unfinished items, wherever they are.</summary>
    public KeySet Backlog { get; } = new();

    public KeySet Dead => KeysIn(ItemStage.Failed);

    /// <summary>The keys of the items that wait for other jobs.</summary>
    public KeySet Awaiting { get; } = new();

    /// <summary>The last item that this host saw become a dead letter for losing its hosts, while it is one.</summary>
    public (Dot Key, string Id)? SetAside { get => field is var (key, _) && Dead.Contains(key) ? field : null; private set; }

    public KeyOrder Order { get; } = new();

    public QueueActivityLog Activity { get; } = new();

    public ExpiredKeys Expired { get; } = new();

    /// <summary>Counts the changes of items in this process.</summary>
    public long Changes { get; private set; }

    /// <summary>How many of the <see cref="Changes"/> are on disk.</summary>
    public long Durable { get; private set; }

    /// <summary>An entry has a new version, from the given peer or from this host. True if the entry itself is new.</summary>
    public Action<QueueEntry, NodeId, bool>? Changed { get; set; }

    /// <summary>This version is about to be replaced by a later one.</summary>
    public Action<QueueItem>? Replaced { get; set; }

    /// <inheritdoc cref="QueueSpec.KeepsPayloads"/>
    public bool KeepsPayloads { get; set; }

    public bool HasItems => !Counts.Occupied.IsEmpty;

    public bool IsEmpty => !HasItems && Expired.Ranges.Length == 0 && unsaved.Count == 0 && !areKeysUnsaved;

    /// <summary>The queue that one of the node's own records belongs to, or null.</summary>
    public static string? QueueOf(string recordKey) =>
        recordKey.StartsWith(ScheduleQueue.RecordPrefix, StringComparison.Ordinal) ? ScheduleQueue.Name
        : !recordKey.StartsWith(Prefix, StringComparison.Ordinal) ? null
        : recordKey[Prefix.Length..Math.Max(Prefix.Length, recordKey.LastIndexOf('/'))];

    public void Load(string recordKey, ReadOnlyMemory<byte> record, WallTime now)
    {
        if (recordKey == RecordKey(ExpiredName))
        {
            var reader = new MessagePackReader(record);
            Expired.Add(QueueCodec.ReadList<KeyRange>(ref reader));
            return;
        }
        var entry = new QueueEntry(QueueItem.Decode(record)) { RecordKey = recordKey };
        Index.Add(entry, now);
        Count(entry.Item, entry.Slot, 1);
        Activity.Observe([], entry.Item.Details.Runs, entry.Slot, now);
    }

    public KeySet KeysIn(ItemStage stage) => byStage[(int)stage];

    /// <summary>Of the owned items that are ready, or delayed.</summary>
    public QueueEntry? First(BacklogKind kind, WallTime now)
    {
        var entries = kind == BacklogKind.Ready ? Index.Ready : Index.Delayed;
        Rows.LoadBefore(entries.Min, kind, now);
        return entries.Min;
    }

    /// <summary>The first owned item whose delay is over. If there is none yet, it sets the timer.</summary>
    public QueueEntry? NextDue(Turn turn)
    {
        var first = First(BacklogKind.Delayed, turn.Wall);
        if (first is null || first.Due <= turn.Wall.UnixMilliseconds) return first;
        host.FlushAt(new WallTime(first.Due), turn);
        return null;
    }

    public bool Knows(Dot key) => Backlog.Contains(key) || Index.Find(key) is not null || Expired.Contains(key);

    /// <summary>Reads an item from disk if it must, and does not keep it.</summary>
    public QueueItem? Peek(Dot key) => Index.Find(key)?.Item ?? Rows.Read(key);

    public QueueEntry? Find(Dot key, WallTime now) => Index.Find(key) ?? Rows.Load(key, now);

    /// <inheritdoc cref="QueueIndex.Find(string)"/>
    public QueueEntry? Find(string id, WallTime now)
    {
        Rows.Load(id, now);
        return Index.Find(id);
    }

    /// <summary>The owned entries with the id. Other owners can have some too, with another user's key.</summary>
    public IEnumerable<QueueEntry> FindOwned(string id, WallTime now) => OwnedTwins(Find(id, now));

    /// <summary>Those that matter to the call. An id that is reused can have more dead letters than fit in memory.</summary>
    public IEnumerable<QueueEntry> FindOwned(in QueueCall call, WallTime now)
    {
        if (call.Key != Dot.None)
            return Find(call.Key, now) is { } entry && entry.Item.Id == call.Id && Index.Owned.Has(entry.Slot) ? [entry] : [];
        if (call is not { Operation: QueueOperation.Enqueue, Details.IsUniqueWhileActive: true }) return FindOwned(call.Id, now);
        Rows.LoadCurrent(call.Id, now);
        return OwnedTwins(Index.Find(call.Id));
    }

    /// <summary>The owned entry that a user means by the id: an unfinished one, or else the one that finished last.</summary>
    public QueueEntry? FindLatest(string id, WallTime now)
    {
        var twins = FindOwned(id, now).ToArray();
        // A dead letter must not hide the jobs that have reused its id.
        if (Array.Exists(twins, entry => entry.Item.Details.IsUniqueWhileActive))
            return twins.MaxBy(entry => (entry.Item.IsActive, !entry.Item.Details.IsProvisional, entry.Item.Key));
        return twins.MaxBy(entry =>
            (!entry.Item.IsFinal, !entry.Item.Details.IsProvisional, entry.Item.Since.UnixMilliseconds, entry.Item.Key));
    }

    public long LastChangeIn(QueueSlots slots) => lastChanges.Where((_, slot) => slots.Has(slot)).DefaultIfEmpty().Max();

    /// <summary>The keys of the unfinished items in these slots.</summary>
    public KeySet BacklogIn(QueueSlots slots)
    {
        var keys = new KeySet();
        if (slots.Covers(Counts.Occupied)) keys.UnionWith(Backlog);
        else
            foreach (var key in Index.Unfinished.Where(entry => slots.Has(entry.Slot)).Select(entry => entry.Item.Key)
                .Concat(Rows.Headers().Where(row => slots.Has(row.Slot)).Select(row => row.Key)))
                keys.Add(key);
        return keys;
    }

    /// <summary>Keeps a version unless this host knows a later one.</summary>
    /// <param name="source">The peer that has it already, if any.</param>
    public void Merge(QueueItem item, WallTime now, NodeId source = default)
    {
        var known = Find(item.Key, now);
        var knownRuns = known?.Item.Details.Runs ?? [];
        if (known is { } entry)
        {
            if (item.EditedAt != entry.Item.EditedAt && CombineSchedules(item, entry.Item, now) is { } combined)
            {
                item = combined;
                source = default; // No peer has this version.
            }
            if (!item.Supersedes(entry.Item)) return;
            item = item.Inherit(entry.Item, KeepsPayloads);
            Replaced?.Invoke(entry.Item);
            Count(entry.Item, entry.Slot, -1);
            Index.Update(entry, item, now);
        }
        else if (Expired.Contains(item.Key)) return;
        else Index.Add(entry = new QueueEntry(item), now);
        Count(item, entry.Slot, 1);
        if (item is { State: ItemState.Dead, Details.Runs: [.., { Result: RunResult.HostLost }] }) SetAside = (item.Key, item.Id);
        Activity.Observe(knownRuns, item.Details.Runs, entry.Slot, now);
        Touch(entry, source, known is null);
    }

    /// <summary>Writes and replicates the entry as if it had changed.</summary>
    public void Touch(QueueEntry entry, NodeId source = default, bool isNew = false)
    {
        lastChanges[entry.Slot] = entry.ChangedAt = ++Changes;
        if (entry.RecordKey is null)
        {
            (entry.RecordKey, entry.LoggedAt) = (RecordKey(entry.Item.Key.ToString()), Changes);
            Rows.OnOutdated(entry.Item.Key);
        }
        MarkUnsaved(entry);
        Changed?.Invoke(entry, source, isNew);
    }

    /// <returns>Whether any of the keys was new.</returns>
    public bool MergeExpired(KeyRange[] ranges)
    {
        if (ranges.Length == 0 || !Expired.Add(ranges)) return false;
        areKeysUnsaved = true;
        if (!Backlog.Keys.Any(Expired.Contains)) return true;
        foreach (var stale in Index.Unfinished.Where(entry => Expired.Contains(entry.Item.Key)).ToArray()) Remove(stale);
        Rows.Remove(row => Expired.Contains(row.Key));
        return true;
    }

    /// <summary>Removes the items of all other slots, once other hosts have them.</summary>
    public void KeepOnly(QueueSlots slots)
    {
        foreach (var entry in Index.All.Where(entry => !slots.Has(entry.Slot)).ToArray()) Remove(entry);
        Rows.Remove(row => !slots.Has(row.Slot));
        Activity.KeepOnly(slots);
        if (!slots.IsEmpty) return;
        areKeysUnsaved |= Expired.Ranges.Length > 0;
        Expired.Clear();
    }

    /// <summary>Computes again when each item is due, after the time has jumped.</summary>
    public void Reindex(WallTime now)
    {
        foreach (var entry in Index.All) Index.Update(entry, entry.Item, now);
    }

    /// <summary>Removes finished items that are too old or too many.</summary>
    public void Expire(Turn turn)
    {
        var now = turn.Now.IsWallUncertain ? long.MinValue : turn.Wall.UnixMilliseconds;
        if (turn.Monotonic < expireAt && Index.Finished.Count < QueueLimits.Finished + ExpiryBatch) return;
        expireAt = turn.Monotonic + QueueHost.Heartbeat;
        // Payloads go first, so that keeping them does not make the queue forget ids and results any sooner.
        while (Index.ResultBytes > QueueLimits.QueueBytes && Index.WithPayload.Min is { } entry)
        {
            Index.Update(entry, entry.Item.WithPayload(default), turn.Wall);
            MarkUnsaved(entry);
        }
        List<KeyRange>? keys = null;
        while (Index.Finished.Min is { } oldest
            && (oldest.Due <= now || Index.Finished.Count > QueueLimits.Finished || Index.ResultBytes > QueueLimits.QueueBytes))
        {
            (keys ??= []).Add(new KeyRange(oldest.Item.Key, oldest.Item.Key.Seq));
            Remove(oldest);
        }
        if (keys is not null) areKeysUnsaved |= Expired.Add(keys);
    }

    /// <summary>Appends what changed to the log. An item that changed twice since the last call is written once.</summary>
    public void Save(Turn turn)
    {
        if (areKeysUnsaved) host.Records.Keep(RecordKey(ExpiredName), EncodeExpired(), turn);
        areKeysUnsaved = false;
        if (unsaved.Count == 0) return;
        foreach (var entry in unsaved)
        {
            entry.IsUnsaved = false;
            host.Records.Keep(entry.RecordKey!, entry.IsRemoved ? default : Encode(entry), turn);
        }
        unsaved.Clear();
        var changes = Changes;
        host.WhenStored(turn, later =>
        {
            Durable = Math.Max(Durable, changes);
            host.FlushSoon(later);
        });
    }

    /// <param name="sign">1 when the item enters the store or this state, and -1 when it leaves.</param>
    public void Count(in ItemFacts item, int sign)
    {
        Counts.Add(item.Slot, QueueCount.Of(item), sign);
        Order.Count(item, sign, Index.Owned.Has(item.Slot));
        Mark(KeysIn(item.Stage), item.Key);
        if (!item.IsFinal) Mark(Backlog, item.Key);
        if (item.IsAwaiting) Mark(Awaiting, item.Key);

        void Mark(KeySet keys, Dot key) => _ = sign > 0 ? keys.Add(key) : keys.Remove(key);
    }

    /// <summary>Leaves only the entries in memory counted, so that the rows can be counted from scratch.</summary>
    public void ForgetRows()
    {
        Counts.Clear();
        Backlog.Clear();
        Awaiting.Clear();
        Order.Clear();
        foreach (var keys in byStage) keys.Clear();
        foreach (var entry in Index.All) Count(entry.Item, entry.Slot, 1);
    }

    static QueueItem? CombineSchedules(QueueItem one, QueueItem other, WallTime now) =>
        one.Supersedes(other) ? ScheduleMerge.Combine(one, other, now) : ScheduleMerge.Combine(other, one, now);

    IEnumerable<QueueEntry> OwnedTwins(QueueEntry? first)
    {
        for (var twin = first; twin is not null; twin = twin.Twin)
            if (Index.Owned.Has(twin.Slot)) yield return twin;
    }

    void Count(QueueItem item, int slot, int sign) => Count(ItemFacts.Of(item, slot), sign);

    void Remove(QueueEntry entry)
    {
        Index.Remove(entry);
        Count(entry.Item, entry.Slot, -1);
        entry.IsRemoved = true;
        Rows.OnOutdated(entry.Item.Key);
        if (entry.RecordKey is not null) MarkUnsaved(entry);
    }

    void MarkUnsaved(QueueEntry entry)
    {
        if (!entry.IsUnsaved) unsaved.Add(entry);
        entry.IsUnsaved = true;
    }

    string RecordKey(string name) => queue == ScheduleQueue.Name ? ScheduleQueue.RecordPrefix + name : $"{Prefix}{queue}/{name}";

    /// <summary>The record stays in memory for snapshots, so the item uses its bytes and not a second copy.</summary>
    static ReadOnlyMemory<byte> Encode(QueueEntry entry)
    {
        var record = entry.Item.Encode(out var body);
        entry.Item = entry.Item.WithPayload(record.AsMemory(^entry.Item.Details.Payload.Length)) with { Body = body };
        return record;
    }

    ReadOnlyMemory<byte> EncodeExpired()
    {
        if (Expired.Ranges.Length == 0) return default;
        var buffer = Codec.Scratch();
        var writer = new MessagePackWriter(buffer);
        QueueCodec.WriteList(ref writer, Expired.Ranges);
        writer.Flush();
        return buffer.Written.ToArray();
    }
}
