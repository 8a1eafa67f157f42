using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <summary>Keeps the queues of a node within their memory, by moving items to its <see cref="IItemStore"/>, one write at a time.</summary>
sealed class ItemPager(QueueHost host)
{
    public const string Damaged = "QueueStoreDamaged", Failing = "QueueStoreFailing";

    /// <summary>Twice the generation of the last confirmed write, plus one if rows remained after it.</summary>
    const string GenerationKey = "items/generation";

    const int MaxPuts = 4096, MaxDeletes = 16_384, EagerDeletes = 1024;

    static readonly TimeSpan RetryPutsAfter = TimeSpan.FromSeconds(5);

    sealed record Write(
        List<(QueueRows Rows, QueueEntry Entry, long ChangedAt)> Puts, List<(QueueRows Rows, Dot Key)> Deletes, bool Retimes);

    readonly List<Action<Turn>> throttled = [];
    Write? open;
    ulong generation;
    bool isBusy, mustRetime, isUrgent;
    Instant putAt, urgentPutAt, deleteAt, damagedAt;
    string? error, damage;

    public bool IsWriting => open is not null;

    /// <summary>No more items should be loaded until its write has ended.</summary>
    public bool IsBehind => isBusy && host.IsOverfull;

    /// <summary>A directory that was copied while the node ran, or restored in part, has files from two moments.</summary>
    public void Start(IItemStore items, Turn turn)
    {
        var logged = host.Records.Number(GenerationKey);
        generation = Math.Max(items.Generation, logged / 2);
        if (items.Generation < logged / 2 && logged % 2 == 1) ReportDamage("queues.db is missing, or older than the log", turn);
        else if (items.Generation > (logged / 2) + 1) ReportDamage("queues.db is newer than the log", turn);
        mustRetime = items.Queues.Count > 0;
        // A write brings both to one generation again. Until then, another start must not take the log for two writes behind.
        if (items.Generation > logged / 2) host.Records.KeepNumber(GenerationKey, (2 * generation) + 1, turn);
        else if (items.Generation < logged / 2) mustRetime = true;
        isBusy = true;
        host.Records.WhenDurable(turn, later =>
        {
            isBusy = false;
            if (mustRetime) host.FlushSoon(later);
        });
    }

    public void OnClockStep(bool hasRows) => mustRetime |= hasRows;

    /// <summary>Runs at once, unless items arrive faster than they can be moved to disk.</summary>
    public void WhenNotBehind(Turn turn, Action<Turn> then)
    {
        if (open is not null && (throttled.Count > 0 || host.HeldBytes > 2 * host.MemoryBytes)) throttled.Add(then);
        else then(turn);
    }

    public void Flush(IReadOnlyCollection<LocalQueue> queues, Turn turn)
    {
        if (host.Items is null || isBusy) return;
        var outdated = queues.Sum(queue => queue.Replica.Store.Rows.Outdated);
        var excess = host.HeldBytes - host.MemoryBytes;
        isUrgent = host.IsOverfull;
        var mayPut = excess > 0 && turn.Monotonic >= (isUrgent ? urgentPutAt : putAt);
        var isDue = turn.Monotonic >= deleteAt;
        if (outdated > 0 || mustRetime) host.FlushAt(isDue ? turn.Monotonic + QueueHost.Heartbeat : deleteAt, turn);
        if (!mayPut && !(isDue && (outdated > 0 || mustRetime)) && !(outdated >= EagerDeletes && error is null)) return;

        var write = new Write([], [], mustRetime);
        if (mayPut) ChoosePuts(queues, excess + (host.MemoryBytes / 4), write, turn);
        HashSet<(QueueRows, Dot)> chosen = [.. write.Puts.Select(put => (put.Rows, put.Entry.Item.Key))];
        foreach (var rows in queues.Select(queue => queue.Replica.Store.Rows))
            while (write.Deletes.Count < MaxDeletes && rows.TakeOutdated() is { } key)
                if (chosen.Add((rows, key))) write.Deletes.Add((rows, key));
        deleteAt = turn.Monotonic + QueueHost.Heartbeat;
        if (write is { Puts.Count: 0, Deletes.Count: 0, Retimes: false }) return;
        (open, isBusy, mustRetime) = (write, true, false);
        turn.Effects.WriteItems(new ItemWrite(
            generation + 1, [.. write.Puts.Select(put => put.Rows.RowOf(put.Entry))],
            [.. write.Deletes.Select(delete => (delete.Rows.Queue, delete.Key))], write.Retimes ? turn.Wall : null)
        {
            IsUrgent = isUrgent,
        });
    }

    public void OnWritten(string? failure, IReadOnlyCollection<LocalQueue> queues, Turn turn)
    {
        var write = open!;
        open = null;
        if (failure is null) Confirm(write, queues, turn);
        else
        {
            if (error is null) turn.Note(new NodeNote(NoteLevel.Warning, Failing, "queues.db", failure));
            (error, putAt, isBusy) = (failure, turn.Monotonic + RetryPutsAfter, false);
            if (isUrgent) urgentPutAt = putAt;
            mustRetime |= write.Retimes;
            foreach (var (rows, key) in write.Deletes) rows.OnOutdated(key);
            foreach (var (rows, entry, _) in write.Puts) rows.OnOutdated(entry.Item.Key);
        }
        var waiting = throttled.ToArray();
        throttled.Clear();
        foreach (var then in waiting) then(turn);
    }

    public void ReportDamage(string what, Turn turn)
    {
        damage = $"{what}. Other hosts send their copies again; items that only this host had are lost";
        damagedAt = turn.Monotonic;
        turn.Note(new NodeNote(NoteLevel.Warning, Damaged, "queues.db", damage));
    }

    public void CheckHealth(List<HealthProblem> problems, Instant now)
    {
        if (host.Items?.Damage is { } unreadable)
            problems.Add(new HealthProblem(Damaged, $"{unreadable}. Restart this host, and the others send their copies again"));
        else if (damage is not null && now < damagedAt + OfferedItems.ReportFor) problems.Add(new HealthProblem(Damaged, damage));
        if (error is not null && host.HeldBytes > host.MemoryBytes)
            problems.Add(new HealthProblem(Failing, $"queue items stay in memory, and enqueues will soon fail: {error}"));
    }

    void ChoosePuts(IReadOnlyCollection<LocalQueue> queues, long bytes, Write write, Turn turn)
    {
        bytes = Math.Min(bytes, host.MemoryBytes / 2);
        foreach (var replica in queues.Select(queue => queue.Replica).OrderByDescending(replica => replica.Store.Index.BacklogBytes))
        {
            var rows = replica.Store.Rows;
            foreach (var entry in rows.Evictable(replica.Safe).ToArray())
            {
                if (bytes <= 0 || write.Puts.Count == MaxPuts) return;
                bytes -= QueueIndex.BytesOf(entry.Item);
                if (entry.RecordKey is null) rows.Evict(entry, turn);
                else write.Puts.Add((rows, entry, entry.ChangedAt));
            }
        }
        // Running items cannot move. Looking again at every flush would be wasted.
        if (write.Puts.Count == 0) urgentPutAt = putAt = turn.Monotonic + host.Retry;
    }

    void Confirm(Write write, IReadOnlyCollection<LocalQueue> queues, Turn turn)
    {
        if (write.Puts.Count > 0 && !isUrgent) error = null;
        foreach (var (rows, key) in write.Deletes) rows.OnDeleted(key);
        var hasRows = write.Puts.Count > 0 || queues.Any(queue => !queue.Replica.Store.Rows.IsEmpty);
        host.Records.KeepNumber(GenerationKey, (2 * ++generation) + (hasRows ? 1UL : 0), turn, later =>
        {
            isBusy = false;
            host.FlushSoon(later);
        });
        foreach (var (rows, entry, changedAt) in write.Puts) rows.OnPut(entry, changedAt, turn);
        if (write.Retimes)
            foreach (var queue in queues) queue.Replica.Store.Rows.ForgetOrder();
    }
}
