using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <summary>What has caused a failed run.</summary>
enum FailureCause
{
    Job,

    /// <summary>Its host is suspected, and no other host has succeeded since.</summary>
    Unknown,
    Host,
}

/// <summary>
/// Finds the hosts that fail at a queue's jobs while others succeed. Such a host always has a free slot, so it would otherwise fail most
/// of the backlog. It gets one job now and then, and its failures cost no attempts.
/// </summary>
sealed class FailingHosts(string queue, QueueHost host, QueueStore store, List<WorkerSession> sessions)
{
    public const string Type = "QueueHostFailing";

    /// <summary>A last attempt that has failed on a suspected host waits so long for the other hosts' results.</summary>
    public const long VerdictMilliseconds = 2000;

    /// <summary>A host is suspected when a sound one would fail as many jobs in a row with less than this probability.</summary>
    const double Chance = 0.002;

    /// <summary>A sound host is assumed to fail at least this often. So three jobs are needed.</summary>
    const double MinFailureRate = 0.1;

    const int MinJobs = 3;

    /// <summary>When all hosts begin to fail, some successes from before are still on their way.</summary>
    static readonly TimeSpan SuccessAfter = TimeSpan.FromSeconds(1);

    /// <summary>A sound host can fail a few bad jobs in a row.</summary>
    static readonly TimeSpan AllFailFor = TimeSpan.FromMilliseconds(500);

    static readonly TimeSpan ForgetAfter = TimeSpan.FromMinutes(5);

    /// <summary>These outlast a session, so that a host that keeps restarting is found too.</summary>
    readonly Dictionary<NodeId, HostResults> hosts = [];

    /// <summary>The last attempts that wait for a verdict on their host.</summary>
    readonly List<(HostResults Host, QueueRun Waiting)> undecided = [];

    public HostResults ResultsOf(NodeId worker)
    {
        if (!hosts.TryGetValue(worker, out var results)) hosts[worker] = results = new HostResults();
        return results;
    }

    /// <param name="item">Its running version.</param>
    public FailureCause OnFailed(WorkerSession session, QueueItem item, string cause, Turn turn)
    {
        var results = session.Results;
        var earlierHosts = item.Details.Runs.Where(run => run.IsFailure).Select(run => NodeId.Of(run.Node))
            .Where(node => node != session.Worker).Select(ResultsOf).ToList();

        // A job that fails on a sound host is bad itself. Two failing hosts must not clear each other.
        foreach (var other in earlierHosts)
            if (results.IsSucceeding || results.SucceededAt >= other.SuspectedSince) other.Jobs.Remove(item.Key);
        var isEvidence = !item.Details.IsNone && !earlierHosts.Exists(other => other.IsSucceeding);

        results.OnFailed(isEvidence ? item.Key : null, cause, AgeOf(item, turn.Wall), turn.Monotonic);
        JudgeHost(session, turn);
        if (results.IsFailing) return FailureCause.Host;
        var isOnlyOnSuspects = results.SuspectedSince is not null && earlierHosts.TrueForAll(other => other.SuspectedSince is not null);
        return isOnlyOnSuspects ? FailureCause.Unknown : FailureCause.Job;
    }

    /// <summary>Keeps what a later verdict on the host must correct.</summary>
    /// <param name="next">The item's version after the failure.</param>
    public void OnApplied(HostResults results, FailureCause cause, QueueItem item, QueueItem next)
    {
        if (next.State != ItemState.Waiting) return;
        if (next.Failures > item.Failures && results.Jobs.ContainsKey(item.Key)) results.Jobs[item.Key]++;
        var awaitsVerdict = cause == FailureCause.Unknown && next.Failures == item.Failures && host.MayRunShared;
        if (awaitsVerdict) undecided.Add((results, new QueueRun(next.Key, next.Version)));
    }

    public void Judge(Turn turn)
    {
        foreach (var session in sessions) CountLongRuns(session, turn);
        foreach (var session in sessions) JudgeHost(session, turn);
        if (undecided.Count > 0) Decide(turn.Wall);
    }

    public void ForgetOld(Instant now)
    {
        foreach (var (worker, results) in hosts)
            if (!HasFailedLately(results, now) && !sessions.Exists(session => session.Worker == worker)) hosts.Remove(worker);
    }

    /// <summary>Whether a job that has failed elsewhere has a better chance there.</summary>
    public bool IsWorking(WorkerSession session) => session.Results.IsWorking && IsCandidate(session);

    /// <summary>Whether a job may wait for that host.</summary>
    public bool IsCandidate(WorkerSession session) => session.Results.SuspectedSince is null && IsPresent(session);

    public bool IsPresent(WorkerSession session) =>
        !session.Policy.IsHostTooSmall && host.Members.Find(session.Worker) is { IsLive: true, Capacity.IsStopping: false };

    public void CheckHealth(List<HealthProblem> problems, Instant now)
    {
        foreach (var session in sessions)
            if (session.Results.IsFailing && HasFailedLately(session.Results, now))
                problems.Add(new HealthProblem(Type, Explain(session)));
    }

    static bool HasFailedLately(HostResults results, Instant now) => now - results.FailedAt < ForgetAfter;

    static TimeSpan AgeOf(QueueItem running, WallTime now) =>
        TimeSpan.FromMilliseconds(Math.Max(0, now.UnixMilliseconds - running.Since.UnixMilliseconds));

    string Explain(WorkerSession session) =>
        $"host {host.NameOf(session.Worker)} fails at the jobs of queue {queue} ({session.Results.Cause}), while other hosts succeed. "
        + "It gets few until one succeeds. See its log";

    /// <summary>Bad jobs end at once, and good ones may take hours. So long runs that fill or probe a host count too.</summary>
    void CountLongRuns(WorkerSession session, Turn turn)
    {
        var results = session.Results;
        if (results is not { IsFailing: false, FailureTime: { } time, FailedAt: { } failedAt } || turn.Monotonic < failedAt + time) return;
        if (session.HasRoom && results.SuspectedSince is null) return;

        // A run from before the suspicion may only hang.
        var maxAge = turn.Monotonic - results.SuspectedSince ?? TimeSpan.MaxValue;
        var runs = store.Index.Running.Where(entry => entry.Item.Runner == session.Worker)
            .Select(entry => AgeOf(entry.Item, turn.Wall)).Count(age => age >= time && age < maxAge);
        if (runs > 0) results.OnGoodRuns(runs);
    }

    void JudgeHost(WorkerSession session, Turn turn)
    {
        var results = session.Results;
        if (results.Jobs.Count < MinJobs)
        {
            results.Trust();
            return;
        }
        var betterHosts = FindBetterHosts(session);
        if (betterHosts.Count > 0) results.Suspect(turn.Monotonic);
        if (results.SuspectedSince is null) return;

        // The better host may only be restarting, so a suspicion ends soon only if the others are there and fail too.
        var doOthersFail = !results.IsFailing && sessions.Exists(other => other != session && IsCandidate(other));
        var trustAt = results.OutdoneAt + (doOthersFail ? AllFailFor : ForgetAfter);
        if (turn.Monotonic >= trustAt)
        {
            results.Trust();
            return;
        }
        if (betterHosts.Count == 0) host.FlushAt(trustAt, turn);
        var nextJobAt = results.IsFailing ? results.ProbeAt : results.OverflowAt;
        if (nextJobAt > turn.Monotonic) host.FlushAt(nextJobAt, turn);

        var provenFrom = results.SuspectedSince + SuccessAfter;
        var isProven = betterHosts.Exists(other => other.Results.IsSucceeding && other.Results.SucceededAt >= provenFrom);
        if (results.IsFailing || !isProven) return;
        results.IsFailing = true;
        RefundAttempts(results, turn.Wall);
        turn.Note(new NodeNote(NoteLevel.Warning, Type, queue, Explain(session)));
    }

    List<WorkerSession> FindBetterHosts(WorkerSession session) => sessions.FindAll(other => other != session && IsWorking(other)
        && Math.Pow(Math.Max(MinFailureRate, other.Results.FailureRate), session.Results.Jobs.Count) < Chance);

    void RefundAttempts(HostResults results, WallTime now)
    {
        foreach (var (key, attempts) in results.Jobs.Where(job => job.Value > 0).ToArray())
        {
            results.Jobs[key] = 0;
            if (store.Find(key, now)?.Item is not { IsActive: true } item) continue;
            // The version stays, because the item may be running on another host.
            store.Merge(item.Revise(item.Details) with { Failures = Math.Max(0, item.Failures - attempts) }, now);
        }
    }

    /// <summary>A last attempt counts after all, once its host is no worse than the others. Otherwise the job runs again.</summary>
    void Decide(WallTime now)
    {
        foreach (var (results, waiting) in undecided)
        {
            if (results.SuspectedSince is not null) continue;
            if (store.Find(waiting.Key, now)?.Item is { } item && item.Version == waiting.Version)
                store.Merge(item.To(ItemState.Dead, now) with { Failures = item.Failures + 1 }, now);
        }
        undecided.RemoveAll(one => one.Host.SuspectedSince is null || one.Host.IsFailing);
    }
}
