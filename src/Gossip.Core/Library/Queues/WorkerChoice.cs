using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <summary>
/// Picks the host for an item. Hosts take turns, but a retry prefers one where it has not failed. If those are full, it steps out of the
/// line, so that it holds up no other item, and takes the next slot that one of them frees.
/// </summary>
sealed class WorkerChoice(QueueHost host, QueueStore store, List<WorkerSession> sessions, FailingHosts failing)
{
    const int MaxDeferred = 256, MaxPagedOut = 100_000;

    /// <summary>The stored delay of a deferred retry. It matters to the next owner, and beyond <see cref="MaxDeferred"/>.</summary>
    const long DeferMilliseconds = 10_000;

    /// <summary>Most jobs fail for reasons of their own, so a retry does not wait long while its last host is idle.</summary>
    static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(250);

    /// <summary>A last attempt waits until the other hosts have taken no retry for so long.</summary>
    static readonly TimeSpan MaxLastWait = TimeSpan.FromMinutes(1);

    /// <param name="Run">The number of its last run.</param>
    sealed record DeferredRetry(Dot Key, int Run, NodeId[] Avoids, bool IsLastChance, Instant Since);

    readonly List<DeferredRetry> deferred = [];

    /// <summary>Retries whose items have left memory. They keep their deadlines, or each return would begin the wait anew.</summary>
    readonly Dictionary<Dot, DeferredRetry> pagedOut = []; // looked up only

    int next, nextForRetry;
    Instant movedAt;

    public bool HasDeferred => deferred.Count > 0;

    public bool HasDeferredFor(WorkerSession session, Instant now) => deferred.Exists(retry => Accepts(retry, session, now));

    /// <summary>The first deferred retry that a host has room for now.</summary>
    public QueueItem? NextDeferred(ReadyItems ready, StartGate gate, Turn turn)
    {
        if (deferred.Count == 0) return null;
        if (pagedOut.Count >= MaxPagedOut) pagedOut.Clear(); // Items that were cancelled on disk never return.
        foreach (var retry in deferred)
            if (store.Index.Find(retry.Key) is null) pagedOut[retry.Key] = retry;
        deferred.RemoveAll(retry => Find(retry) is not { } item || !ready.IsNextOfItsKey(item) || !gate.MayStart(item));
        foreach (var retry in deferred)
        {
            var item = Find(retry)!;
            if (BestForRetry(item, turn.Monotonic) is { } session && !MustWait(retry, session, turn)) return item;
            if (DeadlineOf(retry) > turn.Monotonic) host.FlushAt(DeadlineOf(retry), turn);
        }
        return null;
    }

    /// <param name="isDeferred">The item has stepped out of the line, so the next one may start.</param>
    /// <returns>Null if the item cannot start yet.</returns>
    public WorkerSession? Choose(QueueItem item, QueuePolicy policy, Turn turn, out bool isDeferred)
    {
        isDeferred = false;
        var now = turn.Monotonic;
        if (item.Details.Runs is not [.., { IsFailure: true } last]) return NextInTurn(now);
        if (BestForRetry(item, now) is not { } session) return null;

        var known = deferred.Find(retry => retry.Key == item.Key);
        var hasReturned = pagedOut.Remove(item.Key, out var earlier) && earlier.Run == last.Number;
        var retry = known ?? (hasReturned ? earlier! : Defer(item, last, policy, now));
        var hasPlace = known is not null || deferred.Count < MaxDeferred;
        if (!MustWait(retry, session, turn) || !(hasPlace || retry.IsLastChance))
        {
            if (deferred.Remove(retry) && !retry.Avoids.Contains(session.Worker)) movedAt = now;
            nextForRetry = sessions.IndexOf(session) + 1;
            return session;
        }
        if (known is null && hasPlace) deferred.Add(retry);
        store.Merge(item.To(ItemState.Waiting, turn.Wall, DeferMilliseconds), turn.Wall);
        isDeferred = true;
        return null;
    }

    /// <summary>Bad hosts alone must not make a dead letter, by the last attempt or by crashing again.</summary>
    static DeferredRetry Defer(QueueItem item, RunRecord last, QueuePolicy policy, Instant now)
    {
        var isCrashSuspect = ItemCrashRules.IsSuspect(item);
        var isLastChance = isCrashSuspect || item.Failures + 1 >= policy.MaxAttempts;
        var cause = isCrashSuspect ? RunResult.HostLost : RunResult.Failed;
        var avoided = isLastChance ? Array.FindAll(item.Details.Runs, run => run.Result == cause) : [last];
        return new DeferredRetry(item.Key, last.Number, Array.ConvertAll(avoided, run => NodeId.Of(run.Node)), isLastChance, now);
    }

    Instant DeadlineOf(DeferredRetry retry) =>
        retry.IsLastChance ? (retry.Since > movedAt ? retry.Since : movedAt) + MaxLastWait : retry.Since + MaxWait;

    bool Accepts(DeferredRetry retry, WorkerSession session, Instant now) =>
        !retry.Avoids.Contains(session.Worker) || now >= DeadlineOf(retry);

    bool MustWait(DeferredRetry retry, WorkerSession offered, Turn turn)
    {
        if (Accepts(retry, offered, turn.Monotonic)) return false;
        var hasAlternative = sessions.Exists(other => !retry.Avoids.Contains(other.Worker) && !IsSpared(other)
            && (retry.IsLastChance ? failing.IsCandidate(other) : failing.IsWorking(other)));
        return hasAlternative || (retry.IsLastChance && AwaitsReturn(retry, offered, turn.Wall));
    }

    /// <summary>The job has failed only on the one host that is left, and another may just be restarting.</summary>
    bool AwaitsReturn(DeferredRetry retry, WorkerSession only, WallTime now) =>
        Array.TrueForAll(retry.Avoids, node => node == only.Worker)
        && !sessions.Exists(other => other != only && failing.IsPresent(other))
        && now.UnixMilliseconds - store.Activity.LastStartBeside(host.NameOf(only.Worker)) < MaxLastWait.TotalMilliseconds;

    /// <returns>Null if it has left memory, or no longer waits for this retry.</returns>
    QueueItem? Find(DeferredRetry retry) =>
        store.Index.Find(retry.Key)?.Item is { Stage: ItemStage.Ready or ItemStage.Delayed, Details.Runs: [.., var last] } item
        && last.Number == retry.Run ? item : null;

    WorkerSession? NextInTurn(Instant now)
    {
        // A start on the owner must wait for the disks, so an idle peer comes first.
        var hasIdlePeer = store.Index.Running.Count < sessions.Count - 1;
        WorkerSession? own = null, suspect = null;
        for (var left = sessions.Count; left > 0; left--)
        {
            var session = sessions[next = (next + 1) % sessions.Count];
            if (!CanStart(session, now)) continue;
            if (!session.Results.IsDue(now)) suspect = session;
            else if (!hasIdlePeer || session.Worker != host.Members.Self) return session;
            else own = session;
        }
        return own ?? suspect;
    }

    /// <summary>The host whose failure at the item is the oldest, or that has none.</summary>
    WorkerSession? BestForRetry(QueueItem item, Instant now) => sessions
        .Select((_, index) => sessions[(nextForRetry + index) % sessions.Count])
        .Where(session => CanStart(session, now))
        .MinBy(session => (
            !session.Results.IsDue(now),
            Array.FindLastIndex(item.Details.Runs, run => run.IsFailure && run.IsOn(host.NameOf(session.Worker)))));

    /// <summary>A cordoned host is about to go off, so it gets jobs only if no other host can run them.</summary>
    public bool IsSpared(WorkerSession session) =>
        IsCordoned(session) && sessions.Exists(other => !IsCordoned(other) && failing.IsCandidate(other));

    bool IsCordoned(WorkerSession session) => host.Auction.IsCordoned(session.Worker);

    bool CanStart(WorkerSession session, Instant now) =>
        session.HasRoom && session.Results.MayGetJob(now) && host.IsLive(session.Worker) && !IsSpared(session);
}
