using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <summary>
/// Picks the host for an item. Hosts take turns, but a retry prefers one where it has not failed. If those are full, it steps out of the
/// line, so that it holds up no other item, and takes the next slot that one of them frees.
/// </summary>
sealed class WorkerChoice(QueueHost host, QueueStore store, List<WorkerSession> sessions, FailingHosts failing)
{
    const int MaxDeferred = 256;

    /// <summary>The stored delay of a deferred retry. It only matters to the next owner.</summary>
    const long DeferMilliseconds = 2000;

    /// <summary>Most jobs fail for reasons of their own, so a retry does not wait long while its last host is idle.</summary>
    static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(250);

    /// <param name="Run">The number of its last run.</param>
    /// <param name="Until">When it accepts the hosts that it avoids; null for never.</param>
    sealed record DeferredRetry(Dot Key, int Run, NodeId[] Avoids, Instant? Until)
    {
        public bool Accepts(WorkerSession session, Instant now) => !Avoids.Contains(session.Worker) || now >= Until;
    }

    readonly List<DeferredRetry> deferred = [];
    int next;

    public bool HasDeferred => deferred.Count > 0;

    public bool HasDeferredFor(WorkerSession session, Instant now) => deferred.Exists(retry => retry.Accepts(session, now));

    public bool CanRead(WorkerSession session, QueueItem item) =>
        !JobEnvelope.HasHeaders(item.Body) || host.Members.Find(session.Worker)?.Supports(Protocol.JobHeaders) == true;

    /// <summary>The first deferred retry that a host has room for now.</summary>
    public QueueItem? NextDeferred(ReadyItems ready, Turn turn)
    {
        if (deferred.Count == 0) return null;
        deferred.RemoveAll(retry => Find(retry) is not { } item || !ready.IsNextOfItsKey(item));
        foreach (var retry in deferred)
        {
            var item = Find(retry)!;
            if (NextWithRoom(item, turn.Monotonic) is { } session && !MustWait(retry, item, session, turn.Monotonic)) return item;
            if (retry.Until is { } until && until > turn.Monotonic) host.FlushAt(until, turn);
        }
        return null;
    }

    /// <param name="isDeferred">The item has stepped out of the line, so the next one may start.</param>
    /// <returns>Null if the item cannot start yet.</returns>
    public WorkerSession? Choose(QueueItem item, QueuePolicy policy, Turn turn, out bool isDeferred)
    {
        isDeferred = false;
        var now = turn.Monotonic;
        var session = NextWithRoom(item, now);
        if (session is null || item.Details.Runs is not [.., { IsFailure: true } last]) return session;

        var known = deferred.Find(retry => retry.Key == item.Key);
        var retry = known ?? Defer(item, last, policy, now);
        if (!MustWait(retry, item, session, now))
        {
            deferred.Remove(retry);
            return session;
        }
        if (known is null && deferred.Count == MaxDeferred) return null;
        if (known is null) deferred.Add(retry);
        store.Merge(item.To(ItemState.Waiting, turn.Wall, DeferMilliseconds), turn.Wall);
        isDeferred = true;
        return null;
    }

    /// <summary>Bad hosts alone must not make a dead letter, by the last attempt or by crashing again.</summary>
    static DeferredRetry Defer(QueueItem item, RunRecord last, QueuePolicy policy, Instant now)
    {
        var isLastChance = item.Failures + 1 >= policy.MaxAttempts || ItemCrashRules.IsSuspect(item);
        if (!isLastChance) return new DeferredRetry(item.Key, last.Number, [NodeId.Of(last.Node)], now + MaxWait);
        NodeId[] tried = [.. item.Details.Runs.Where(run => run.IsFailure).Select(run => NodeId.Of(run.Node))];
        return new DeferredRetry(item.Key, last.Number, tried, Until: null);
    }

    bool MustWait(DeferredRetry retry, QueueItem item, WorkerSession offered, Instant now) => !retry.Accepts(offered, now)
        && sessions.Exists(other => retry.Accepts(other, now) && CanRead(other, item)
            && (retry.Until is null ? failing.IsCandidate(other) : failing.IsWorking(other)));

    /// <returns>Null if it has left memory, or no longer waits for this retry.</returns>
    QueueItem? Find(DeferredRetry retry) =>
        store.Index.Find(retry.Key)?.Item is { Stage: ItemStage.Ready or ItemStage.Delayed, Details.Runs: [.., var last] } item
        && last.Number == retry.Run ? item : null;

    WorkerSession? NextWithRoom(QueueItem item, Instant now)
    {
        if (item.Details.Runs is [.., { IsFailure: true }]) return BestForRetry(item, now);

        // A start on the owner must wait for the disks, so an idle peer comes first.
        var hasIdlePeer = store.Index.Running.Count < sessions.Count - 1;
        WorkerSession? own = null;
        for (var left = sessions.Count; left > 0; left--)
        {
            var session = sessions[next = (next + 1) % sessions.Count];
            if (!CanStart(session, item, now)) continue;
            if (!hasIdlePeer || session.Worker != host.Members.Self) return session;
            own = session;
        }
        return own;
    }

    /// <summary>The host whose failure at the item is the oldest, or that has none.</summary>
    WorkerSession? BestForRetry(QueueItem item, Instant now)
    {
        next = (next + 1) % Math.Max(1, sessions.Count);
        return sessions.Select((_, index) => sessions[(next + index) % sessions.Count])
            .Where(session => CanStart(session, item, now))
            .MinBy(session => Array.FindLastIndex(item.Details.Runs, run => run.IsFailure && run.IsOn(host.NameOf(session.Worker))));
    }

    bool CanStart(WorkerSession session, QueueItem item, Instant now) =>
        session.HasRoom && session.Results.MayGetJob(now) && host.IsLive(session.Worker) && CanRead(session, item);
}
