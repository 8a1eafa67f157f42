using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Turns;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Queues;

/// <summary>
/// This host's copy of one queue. Each item is one of the node's <see cref="OwnRecords"/>, which every release reads and keeps.
/// </summary>
sealed class QueueStore(string queue, QueueHost host)
{
    public const string Prefix = "queue/";
    const string ExpiredName = "expired";

    /// <summary>Finished items expire in batches, because each batch rewrites the ranges.</summary>
    const int ExpiryBatch = 1024;

    readonly List<QueueEntry> unsaved = [];
    bool areKeysUnsaved;
    Instant expireAt;

    public QueueIndex Index { get; } = new();

    public ExpiredKeys Expired { get; } = new();

    /// <summary>Counts the changes of items in this process.</summary>
    public long Changes { get; private set; }

    /// <summary>How many of the <see cref="Changes"/> are on disk.</summary>
    public long Durable { get; private set; }

    /// <summary>An entry has a new version, from the given peer or from this host. True if the entry itself is new.</summary>
    public Action<QueueEntry, NodeId, bool>? Changed { get; set; }

    public bool IsEmpty => Index.All.Count == 0 && Expired.Ranges.Length == 0 && unsaved.Count == 0 && !areKeysUnsaved;

    public void Load(string recordKey, ReadOnlyMemory<byte> record, WallTime now)
    {
        var reader = new MessagePackReader(record);
        if (recordKey == RecordKey(ExpiredName))
        {
            Expired.Add(QueueCodec.ReadList<KeyRange>(ref reader));
            return;
        }
        var item = QueueItem.Read(ref reader);
        Index.Add(new QueueEntry(record.Span.EndsWith(item.Body.Span) ? Sharing(item, record) : item, recordKey), now);
    }

    public bool Knows(Dot key) => Index.Find(key) is not null || Expired.Contains(key);

    /// <summary>Keeps a version unless this host knows a later one.</summary>
    /// <param name="source">The peer that has it already, if any.</param>
    public void Merge(QueueItem item, WallTime now, NodeId source = default)
    {
        var known = Index.Find(item.Key);
        if (known is { } entry)
        {
            if (!item.Supersedes(entry.Item)) return;
            Index.Update(entry, item, now);
        }
        else if (Expired.Contains(item.Key)) return;
        else Index.Add(entry = new QueueEntry(item, RecordKey(item.Key.ToString())), now);
        Changes++;
        MarkUnsaved(entry);
        Changed?.Invoke(entry, source, known is null);
    }

    /// <returns>Whether any of the keys was new.</returns>
    public bool MergeExpired(KeyRange[] ranges)
    {
        if (ranges.Length == 0 || !Expired.Add(ranges)) return false;
        areKeysUnsaved = true;
        foreach (var stale in Index.All.Where(entry => !entry.Item.IsFinal && Expired.Contains(entry.Item.Key)).ToArray()) Remove(stale);
        return true;
    }

    /// <summary>Removes everything, once other hosts have it.</summary>
    public void Clear()
    {
        foreach (var entry in Index.All.ToArray()) Remove(entry);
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
            host.Records.Keep(entry.RecordKey, entry.IsRemoved ? default : Encode(entry), turn);
        }
        unsaved.Clear();
        var changes = Changes;
        host.Records.WhenDurable(turn, later =>
        {
            Durable = changes;
            host.FlushSoon(later);
        });
    }

    void Remove(QueueEntry entry)
    {
        Index.Remove(entry);
        MarkUnsaved(entry);
    }

    void MarkUnsaved(QueueEntry entry)
    {
        if (!entry.IsUnsaved) unsaved.Add(entry);
        entry.IsUnsaved = true;
    }

    string RecordKey(string name) => $"{Prefix}{queue}/{name}";

    /// <summary>The record stays in memory for snapshots, so the item uses its bytes and not a second copy.</summary>
    static QueueItem Sharing(QueueItem item, ReadOnlyMemory<byte> record) => item with { Body = record[^item.Body.Length..] };

    static ReadOnlyMemory<byte> Encode(QueueEntry entry)
    {
        var buffer = Codec.Scratch();
        var writer = new MessagePackWriter(buffer);
        entry.Item.Write(ref writer);
        writer.Flush();
        var record = buffer.Written.ToArray();
        entry.Item = Sharing(entry.Item, record);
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
