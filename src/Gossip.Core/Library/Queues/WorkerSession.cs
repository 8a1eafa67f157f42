using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <summary>The owner's record of one host that pulls items.</summary>
sealed class WorkerSession(NodeId worker, ulong id, HostResults results)
{
    /// <summary>With one more item, what the worker has not seen fits one message.</summary>
    const int MaxUnseenBytes = QueueLimits.BatchBytes - (2 * QueueLimits.BodyBytes);

    readonly Queue<(ulong Grant, Dot Key, int Size)> unseen = [];
    readonly Queue<(long Change, QueueRun Run)> unconfirmed = [];
    readonly Queue<(long Change, QueueItem Item)> reserved = [];
    readonly List<QueueItem> granted = [];
    readonly Queue<QueueRun> cancelled = [];
    ulong grants;
    int free, unseenBytes, reservedBytes;
    bool isGrantDue, toldWaiting;

    public NodeId Worker => worker;

    public HostResults Results => results;

    public Instant HeardAt { get; set; }

    /// <summary>The last change that a confirmation waits for.</summary>
    public long Needed { get; private set; } = -1;

    /// <inheritdoc cref="QueuePull.Boot"/>
    public ulong Boot { get; private set; }

    public bool HasPulled { get; private set; }

    public QueuePolicy Policy { get; private set; } = QueuePolicy.Default;

    public bool HasRoom => free > unseen.Count + reserved.Count && unseenBytes + reservedBytes < MaxUnseenBytes;

    public int ReservedCount => reserved.Count;

    /// <summary>Items that are not sent until their start is stored.</summary>
    public IEnumerable<QueueItem> Reserved => reserved.Select(grant => grant.Item);

    /// <summary>Items that the worker had not received at its last pull.</summary>
    public IEnumerable<Dot> Unseen => unseen.Select(item => item.Key).Concat(Reserved.Select(item => item.Key));

    /// <returns>Whether the worker knows this session. If not, the next grant introduces it.</returns>
    public bool OnPull(in QueuePull pull)
    {
        HasPulled = true;
        Boot = pull.Boot;
        Policy = pull.Policy;
        var isKnown = pull.Session == id;
        while (isKnown && unseen.TryPeek(out var item) && item.Grant <= pull.Seen) unseenBytes -= unseen.Dequeue().Size;
        free = isKnown ? Math.Min(pull.Free, QueueLimits.MaxConcurrency) : 0;
        // After a lost grant, a later one moves the worker's count past it, and its next heartbeat shows the loss.
        isGrantDue |= !isKnown || (pull.IsHeartbeat && (unseen.Count > 0 || (Policy.PullsOnDemand && pull.Seen != grants)));
        return isKnown;
    }

    public void Grant(QueueItem item)
    {
        granted.Add(item);
        unseen.Enqueue((grants + 1, item.Key, item.Size));
        unseenBytes += item.Size;
    }

    public void Reserve(QueueItem item, long change)
    {
        reserved.Enqueue((change, item));
        reservedBytes += item.Size;
    }

    /// <returns>The items that are no longer reserved.</returns>
    public QueueItem[] Unreserve(Func<QueueItem, bool> isWithdrawn)
    {
        if (!Reserved.Any(isWithdrawn)) return [];
        var grants = reserved.ToLookup(grant => isWithdrawn(grant.Item));
        reserved.Clear();
        reservedBytes = 0;
        foreach (var (change, item) in grants[false]) Reserve(item, change);
        return [.. grants[true].Select(grant => grant.Item)];
    }

    /// <summary>Grants the reserved items whose start is stored, unless they have changed since.</summary>
    /// <returns>How many.</returns>
    public int GrantStored(long safe, QueueIndex index)
    {
        var before = granted.Count;
        while (reserved.TryPeek(out var next) && next.Change <= safe)
        {
            var item = reserved.Dequeue().Item;
            reservedBytes -= item.Size;
            if (index.Find(item.Key)?.Item is { } current && current.Runner == worker && current.Version == item.Version) Grant(item);
        }
        return granted.Count - before;
    }

    public void Confirm(QueueRun run, long change) => unconfirmed.Enqueue((Needed = change, run));

    public void Cancel(QueueRun run) => cancelled.Enqueue(run);

    public void Send(string queue, QueueHost host, long safe, bool hasWaiting, Turn turn)
    {
        // Such a worker must keep its capacity for a grant that waits for the disks.
        hasWaiting |= Policy.PullsOnDemand && reserved.Count > 0;
        isGrantDue |= hasWaiting != toldWaiting;
        toldWaiting = hasWaiting;
        while (isGrantDue || granted.Count + cancelled.Count > 0 || CanConfirm(safe))
        {
            List<QueueRun> confirmed = [];
            while (confirmed.Count < QueueLimits.BatchCount && CanConfirm(safe)) confirmed.Add(unconfirmed.Dequeue().Run);
            var stopped = QueueLimits.TakeBatch(cancelled, _ => 0);
            host.Send(worker, new QueueGrant(queue, id, ++grants, [.. granted], [.. confirmed], stopped) { HasWaiting = hasWaiting }, turn);
            granted.Clear();
            isGrantDue = false;
        }
        if (unconfirmed.Count == 0) Needed = -1;
    }

    bool CanConfirm(long safe) => unconfirmed.TryPeek(out var report) && report.Change <= safe;
}
