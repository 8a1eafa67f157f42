using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <summary>The callers that wait at an owner for items to end.</summary>
sealed class QueueWatches(QueueHost host, QueueReplica replica)
{
    /// <summary>Callers renew a watch several times within this.</summary>
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    /// <summary>An unknown item may be on a host that restarts, or on the other side of a partition.</summary>
    static readonly TimeSpan LostAfter = TimeSpan.FromMinutes(1);

    readonly record struct Watch(NodeId Caller, ulong Ticket, Instant Since, Instant Until, bool EndsWhenDead);

    readonly Dictionary<Dot, List<Watch>> watches = [];
    Instant sweepAt;

    public bool IsEmpty => watches.Count == 0;

    /// <summary>Whether a job waits for the success of a dead letter.</summary>
    public bool WaitsForDeadLetter => replica.Store.Dead.Count > 0 && watches.Keys.Any(replica.Store.Dead.Contains);

    /// <returns>Null if the caller must wait.</returns>
    public QueueResult? Start(NodeId caller, QueueCall call, Turn turn)
    {
        var (store, now) = (replica.Store, turn.Monotonic);
        var endsWhenDead = call.Operation == QueueOperation.Watch;
        // A restored item knows only the ids of the jobs that it waits for.
        if (call.Key == Dot.None)
            call = call with { Key = store.FindLatest(call.Id, turn.Wall)?.Item.Key ?? new Dot(new WriterId(call.Ticket), 0) };
        var isWaiting = store.Backlog.Contains(call.Key) && !(endsWhenDead && store.Dead.Contains(call.Key));
        if (!isWaiting && store.Find(call.Key, turn.Wall) is { } ended)
        {
            replica.Expedite(ended);
            return Ended(call.Ticket, ended.Item, withResult: endsWhenDead);
        }
        if (!isWaiting && store.Expired.Contains(call.Key)) return QueueResult.Of(call.Ticket, QueueStatus.NotFound);
        if (!watches.TryGetValue(call.Key, out var watchers)) watches[call.Key] = watchers = [];
        var earlier = watchers.FindIndex(watch => watch.Ticket == call.Ticket);
        var since = earlier < 0 || isWaiting || replica.Offered.Awaits(call.Key) ? now : watchers[earlier].Since;
        if (earlier >= 0) watchers.RemoveAt(earlier);
        if (now - since >= LostAfter || (endsWhenDead && replica.Offered.IsLost(call.Key)))
            return QueueResult.Of(call.Ticket, QueueStatus.Lost);
        watchers.Add(new Watch(caller, call.Ticket, since, now + Timeout, endsWhenDead));
        return null;
    }

    /// <summary>The responses that are due because of this version.</summary>
    public (NodeId Caller, QueueResult Result)[] End(QueueItem item)
    {
        if (item.State < ItemState.Dead || !watches.Remove(item.Key, out var all)) return [];
        var ends = all.ToLookup(watch => item.IsFinal || watch.EndsWhenDead);
        if (ends.Contains(false)) watches[item.Key] = [.. ends[false]];
        return [.. ends[true].Select(watch => (watch.Caller, Ended(watch.Ticket, item, withResult: watch.EndsWhenDead)))];
    }

    public void Sweep(Turn turn)
    {
        if (IsEmpty) return;
        var now = turn.Monotonic;
        if (now >= sweepAt)
        {
            sweepAt = now + Timeout;
            foreach (var (key, watchers) in watches)
            {
                watchers.RemoveAll(watch => watch.Until <= now);
                if (watchers.Count == 0) watches.Remove(key);
            }
        }
        host.FlushAt(sweepAt, turn);
    }

    static QueueResult Ended(ulong ticket, QueueItem item, bool withResult) => new(
        ticket, QueueStatus.Done, item.Key, 0,
        [item with { Body = item.IsFinal && withResult ? item.Body : default, Details = JobDetails.None }]);
}
