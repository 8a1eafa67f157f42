using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <summary>
/// Pulls items for this host's handler. It keeps each report until both homes have stored it, so a finished item does not run again when
/// the owner dies.
/// </summary>
sealed class QueueWorker(ServeQueue handler, QueueHost host, QueueClient client)
{
    /// <summary>With the running items, the heartbeat can still list them all.</summary>
    const int MaxReports = QueueLimits.BatchCount - (2 * QueueLimits.MaxConcurrency);

    /// <summary>The owner limits the bytes that it has granted since the last pull.</summary>
    const int PullAfterBytes = QueueLimits.BodyBytes / 4;

    readonly Dictionary<Dot, int> running = [];
    readonly Dictionary<Dot, RunReport> reports = [];
    readonly Queue<RunReport> unsent = [];
    QueuePeer owner;
    ulong session, seen;
    int reportedFree, grantedBytes;
    Instant heartbeatAt, resendAt;

    public bool HasReported => reports.Count == 0;

    /// <summary>Since when the owner has not opened a session or confirmed a report.</summary>
    public Instant? WaitsSince { get; private set; }

    bool TakesItems => !host.IsStopping || (host.ServesWaitingCallers && client.HasWatches);

    int Free => !TakesItems || reports.Count >= MaxReports ? 0 : Math.Max(0, handler.Concurrency - running.Count);

    public void Place(QueuePlacement placement, Turn turn)
    {
        if (placement.Owner == owner) return;
        owner = placement.Owner;
        StartSession(0, turn);
    }

    public void OnGrant(NodeId sender, in QueueGrant grant, Turn turn)
    {
        if (sender != owner.Id) return;
        if (grant.Session != session) StartSession(grant.Session, turn);
        seen = grant.Number;
        foreach (var run in grant.Confirmed)
        {
            if (!reports.TryGetValue(run.Key, out var report) || report.Version != run.Version) continue;
            reports.Remove(run.Key);
            WaitsSince = null;
            resendAt = turn.Monotonic + host.Resend;
        }
        foreach (var item in grant.Items) Take(item, turn);
        foreach (var run in grant.Cancelled)
            if (running.ContainsKey(run.Key)) turn.Signal(new CancelRun(handler.Queue, run.Key));
    }

    public void OnEnded(in RunReport report, Turn turn)
    {
        if (running.Remove(report.Key, out var version)) Report(report with { Version = version }, turn);
    }

    public void Flush(Turn turn)
    {
        if (!host.HasSynced) return;
        WaitsSince = session == 0 || reports.Count > 0 ? WaitsSince ?? turn.Monotonic : null;
        if (reports.Count > 0 && turn.Monotonic >= resendAt)
        {
            resendAt = turn.Monotonic + host.Resend;
            unsent.Clear();
            foreach (var report in reports.Values) unsent.Enqueue(report);
        }
        var isHeartbeat = turn.Monotonic >= heartbeatAt;
        if (isHeartbeat) heartbeatAt = turn.Monotonic + (session == 0 ? host.Retry : QueueHost.Heartbeat);
        while (isHeartbeat || unsent.Count > 0 || Free != reportedFree || grantedBytes > PullAfterBytes)
        {
            var batch = QueueLimits.TakeBatch(unsent, report => report.Size);
            QueueRun[] held = isHeartbeat ? [.. running.Keys.Concat(reports.Keys).Take(QueueLimits.BatchCount).Select(AsRun)] : [];
            host.Send(owner.Id, new QueuePull(handler.Queue, session, seen, Free, handler.Policy, batch, isHeartbeat, held), turn);
            (isHeartbeat, reportedFree, grantedBytes) = (false, Free, 0);
        }
        host.FlushAt(heartbeatAt, turn);
    }

    QueueRun AsRun(Dot key) => new(key, running.TryGetValue(key, out var version) ? version : reports[key].Version);

    void StartSession(ulong id, Turn turn) => (session, seen, heartbeatAt, resendAt) = (id, 0, turn.Monotonic, turn.Monotonic);

    void Take(QueueItem item, Turn turn)
    {
        reportedFree--;
        grantedBytes += item.Size;
        // An owner that took this host for dead can grant an item that is still here.
        if (running.ContainsKey(item.Key)) running[item.Key] = item.Version;
        else if (reports.Remove(item.Key, out var report) && report.Outcome == RunOutcome.Succeeded) Report(report, turn);
        else if (Free == 0) Report(new RunReport(item.Key, item.Version, RunOutcome.Released, "", default), turn);
        else
        {
            running.Add(item.Key, item.Version);
            turn.Signal(new RunItem(handler.Queue, item));
        }
    }

    void Report(in RunReport report, Turn turn)
    {
        if (reports.Count == 0) resendAt = turn.Monotonic + host.Resend;
        reports[report.Key] = report;
        unsent.Enqueue(report);
    }
}
