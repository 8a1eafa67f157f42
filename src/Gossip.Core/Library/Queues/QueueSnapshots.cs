using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <summary>
/// An owner's copy-on-write snapshots, for backups. One has every item that was unfinished at any time between its begin and its seal.
/// A backup begins all queues before it seals one, so they have a moment in common, and no job slips through between two of them.
/// </summary>
sealed class QueueSnapshots(QueueHost host, QueueStore store)
{
    /// <summary>Without a call. A backup renews its snapshots by sealing them again.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    sealed class Snapshot(QueuePeer caller)
    {
        public QueuePeer Caller => caller;
        public Instant UsedAt { get; set; }

        /// <summary>The first versions of the items that have changed, and are not listed yet.</summary>
        public SortedDictionary<Dot, QueueItem> Originals { get; } = [];

        public long Bytes { get; set; }

        /// <summary>Null until it is sealed.</summary>
        public KeySet? Keys { get; set; }

        public Dot ListedUpTo { get; set; }
    }

    readonly Dictionary<string, Snapshot> snapshots = new(StringComparer.Ordinal);

    public bool IsEmpty => snapshots.Count == 0;

    /// <summary>Items finish faster than the backup is written. No more may start, or memory would run out.</summary>
    public bool IsFull => !IsEmpty && snapshots.Values.Any(snapshot => snapshot.Bytes > QueueLimits.QueueBytes);

    /// <summary>The call's id names the snapshot.</summary>
    public QueueResult Execute(NodeId caller, in QueueCall call, Instant now)
    {
        var done = QueueResult.Of(call.Ticket, QueueStatus.Done) with { Slots = call.Slots & store.Index.Owned };
        if (call.Operation == QueueOperation.EndSnapshot)
        {
            snapshots.Remove(call.Id);
            return done;
        }
        if (call.Operation == QueueOperation.BeginSnapshot) snapshots.TryAdd(call.Id, new Snapshot(ProcessOf(caller)));
        if (!snapshots.TryGetValue(call.Id, out var snapshot)) return done with { Status = QueueStatus.Lost };
        snapshot.UsedAt = now;
        if (call.Operation == QueueOperation.BeginSnapshot) return done;

        snapshot.Keys ??= Seal(snapshot);
        if (call.Operation == QueueOperation.SealSnapshot) return done;

        Release(snapshot, call.Key);
        return QueueListing.Page(call, store, snapshot.Keys, key => snapshot.Originals.GetValueOrDefault(key) ?? store.Peek(key));
    }

    public void OnReplaced(QueueItem item)
    {
        if (IsEmpty || item.IsFinal || !store.Index.Owned.Has(item.Slot)) return;
        foreach (var snapshot in snapshots.Values)
        {
            var isNeeded = snapshot.Keys is not { } keys || (keys.Contains(item.Key) && item.Key.CompareTo(snapshot.ListedUpTo) > 0);
            if (isNeeded && snapshot.Originals.TryAdd(item.Key, item)) snapshot.Bytes += QueueIndex.BytesOf(item);
        }
    }

    /// <summary>Drops those whose backup has died.</summary>
    public void Sweep(Turn turn)
    {
        if (IsEmpty) return;
        foreach (var (id, snapshot) in snapshots)
            if (turn.Monotonic - snapshot.UsedAt >= Timeout || ProcessOf(snapshot.Caller.Id) != snapshot.Caller) snapshots.Remove(id);
        host.FlushAt(turn.Monotonic + QueueHost.Heartbeat, turn);
    }

    public void Clear() => snapshots.Clear();

    KeySet Seal(Snapshot snapshot)
    {
        var keys = new KeySet();
        keys.UnionWith(store.Backlog);
        foreach (var key in snapshot.Originals.Keys) keys.Add(key);
        return keys;
    }

    /// <summary>Only the request for the next page shows that the last one has arrived.</summary>
    static void Release(Snapshot snapshot, Dot upTo)
    {
        snapshot.ListedUpTo = upTo;
        foreach (var (key, item) in snapshot.Originals.TakeWhile(original => original.Key.CompareTo(upTo) <= 0).ToArray())
        {
            snapshot.Originals.Remove(key);
            snapshot.Bytes -= QueueIndex.BytesOf(item);
        }
    }

    QueuePeer ProcessOf(NodeId node) => new(node, host.Members.Find(node) is { IsLive: true } member ? member.Incarnation.Boot : 0);
}
