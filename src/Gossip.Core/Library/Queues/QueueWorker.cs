using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <summary>
/// Pulls items from the queue's owners for this host's handler. It keeps each report until all homes have stored it, so a finished item
/// does not run again when its owner dies.
/// </summary>
sealed class QueueWorker(ServeQueue handler, QueueHost host, QueueClient client)
{
    /// <summary>With the running items, the heartbeat can still list them all.</summary>
    const int MaxReports = QueueLimits.BatchCount - (2 * QueueLimits.MaxConcurrency);

    /// <summary>The owner limits the bytes that it has granted since the last pull.</summary>
    const int PullAfterBytes = QueueLimits.BodyBytes / 4;

    /// <summary>Each report of progress rewrites its item on all homes.</summary>
    static readonly TimeSpan ProgressInterval = TimeSpan.FromMilliseconds(500);

    sealed class Suspect(QueueItem item)
    {
        public QueueItem Item => item;

        /// <summary>When its isolation ends; null while it waits for it.</summary>
        public Instant? Until { get; set; }
    }

    readonly Dictionary<Dot, (int Version, int Slot)> running = [];
    readonly Dictionary<Dot, (RunReport Report, int Slot)> reports = [];
    readonly Dictionary<Dot, RunReport> progress = [];

    /// <summary>The items that wait for this host's <see cref="Isolation"/>, or have it.</summary>
    readonly Dictionary<Dot, Suspect> suspects = [];
    OwnerChannel[] channels = [];
    int nextChannel = host.Random.Below(QueueSlots.Total);
    Instant resendAt, progressAt;

    public bool HasReported => reports.Count == 0;

    /// <summary>Since when an owner has not opened a session, or none has confirmed a report.</summary>
    public Instant? WaitsSince { get; private set; }

    public RunCost Cost => handler.Cost;
    public int Priority => handler.Priority;
    public int UnconfirmedReports => reports.Count;
    public bool LacksSession => host.HasSynced && Array.Exists(channels, channel => channel.Session == 0);

    /// <summary>Counts the items that its owners have sent, whether or not they could start.</summary>
    public long Granted { get; private set; }

    public int Running => running.Count;
    public bool HasWaitingItems => Array.Exists(channels, channel => channel.HasWaiting);

    /// <summary>When it last started an item.</summary>
    public Instant StartedAt { get; private set; }

    /// <summary>When its last run ended.</summary>
    public Instant? EndedAt { get; private set; }

    /// <summary>How many more items the host's <see cref="RunBudget"/> lets it ask for.</summary>
    public int Share { get; set; }

    bool TakesItems => !host.IsStopping || (host.ServesWaitingCallers && client.HasWatches);

    public int Free => !TakesItems || reports.Count >= MaxReports ? 0 : Math.Max(0, handler.Concurrency - running.Count);

    int Offered => host.Isolation.IsOn ? 0 : Free;

    public void Place(QueuePlacement placement, Turn turn)
    {
        var earlier = channels;
        channels =
        [
            .. from owner in placement.Owners
               let slots = placement.OwnedBy(owner.Id)
               select Array.Find(earlier, channel => channel.Owner == owner && channel.Slots == slots) ?? new OwnerChannel(owner, slots),
        ];
        if (!channels.SequenceEqual(earlier)) resendAt = turn.Monotonic;
    }

    public void OnGrant(NodeId sender, in QueueGrant grant, Turn turn)
    {
        if (Array.Find(channels, one => one.Owner.Id == sender) is not { } channel) return;
        if (grant.Session != channel.Session) (channel.Session, channel.HeartbeatAt, resendAt) = (grant.Session, default, turn.Monotonic);
        (channel.Seen, channel.HasWaiting) = (grant.Number, grant.HasWaiting);
        foreach (var run in grant.Confirmed)
        {
            if (!reports.TryGetValue(run.Key, out var sent) || sent.Report.Version != run.Version) continue;
            reports.Remove(run.Key);
            WaitsSince = null;
            // One owner's word says nothing about what was sent to another.
            if (channels.Length == 1) resendAt = turn.Monotonic + host.Resend;
        }
        foreach (var item in grant.Items)
        {
            Granted++;
            channel.ReportedCredit--;
            channel.Credit = Math.Max(0, channel.Credit - 1);
            channel.GrantedBytes += item.Size;
            // The owner of the item's slot may already have been told that it does not run here.
            if (channel.Slots.Has(item.Slot)) Take(item, turn);
        }
        foreach (var run in grant.Cancelled)
            if (running.ContainsKey(run.Key)) turn.Signal(new CancelRun(handler.Queue, run.Key));
            else EndIsolation(run.Key, turn);
    }

    public void OnEnded(in RunReport report, Turn turn)
    {
        if (!running.TryGetValue(report.Key, out var run)) return;
        if (report.Outcome == RunOutcome.Progress)
        {
            progress[report.Key] = report;
            return;
        }
        SendProgress(report.Key);
        running.Remove(report.Key);
        host.Load.OnJobEnded(Cost.ToResources());
        EndedAt = turn.Monotonic;
        host.Isolation.RunningItems--;
        EndIsolation(report.Key, turn);
        Report(report with { Version = run.Version }, run.Slot, turn);
    }

    public void Flush(Turn turn)
    {
        if (!host.HasSynced) return;
        var waits = reports.Count > 0 || channels.Length == 0 || Array.Exists(channels, channel => channel.Session == 0);
        WaitsSince = waits ? WaitsSince ?? turn.Monotonic : null;
        if (reports.Count > 0 && turn.Monotonic >= resendAt)
        {
            resendAt = turn.Monotonic + host.Resend;
            foreach (var channel in channels) channel.Unsent.Clear();
            foreach (var (report, slot) in reports.Values) ChannelOf(slot)?.Unsent.Enqueue(report);
        }
        foreach (var (key, suspect) in suspects)
            if (suspect.Until <= turn.Monotonic) EndIsolation(key, turn);
        if (progress.Count > 0 && turn.Monotonic < progressAt) host.FlushAt(progressAt, turn);
        else if (progress.Count > 0)
        {
            progressAt = turn.Monotonic + ProgressInterval;
            foreach (var key in progress.Keys) SendProgress(key);
        }
        OwnerChannel.Share(channels, Math.Min(Offered, Share), ref nextChannel);
        foreach (var channel in channels) Pull(channel, turn);
    }

    void Pull(OwnerChannel channel, Turn turn)
    {
        var isHeartbeat = turn.Monotonic >= channel.HeartbeatAt;
        if (isHeartbeat) channel.HeartbeatAt = turn.Monotonic + (channel.Session == 0 ? host.Retry : QueueHost.Heartbeat);
        while (isHeartbeat || channel.Unsent.Count > 0 || channel.Credit != channel.ReportedCredit || channel.GrantedBytes > PullAfterBytes)
        {
            var batch = QueueLimits.TakeBatch(channel.Unsent, report => report.Size);
            QueueRun[] held = isHeartbeat ? [.. RunsIn(channel.Slots).Take(QueueLimits.BatchCount)] : [];
            var pull = new QueuePull(
                handler.Queue, channel.Session, channel.Seen, channel.Credit, PolicyFor(channel.Owner.Id), batch, isHeartbeat, held);
            host.Send(channel.Owner.Id, pull with { Slots = channel.Slots, Boot = host.Boot }, turn);
            (isHeartbeat, channel.ReportedCredit, channel.GrantedBytes) = (false, channel.Credit, 0);
        }
        host.FlushAt(channel.HeartbeatAt, turn);
    }

    QueuePolicy PolicyFor(NodeId owner)
    {
        var policy = handler.Policy;
        if (!policy.RequiresMajority && !host.ReadsViews(owner)) policy = policy with { RequiresMajority = true }; // It is not sent.
        return host.Budget.Limits(this) ? policy with { PullsOnDemand = true, IsHostTooSmall = host.Budget.IsTooSmallFor(this) } : policy;
    }

    public IEnumerable<QueueRun> RunningIn(QueueSlots slots) =>
        running.Where(run => slots.Has(run.Value.Slot)).Select(run => new QueueRun(run.Key, run.Value.Version));

    IEnumerable<QueueRun> RunsIn(QueueSlots slots) =>
        RunningIn(slots)
            .Concat(reports.Values.Where(one => slots.Has(one.Slot)).Select(one => new QueueRun(one.Report.Key, one.Report.Version)))
            .Concat(suspects.Values.Where(one => one.Until is null && slots.Has(one.Item.Slot))
                .Select(one => new QueueRun(one.Item.Key, one.Item.Version)));

    void SendProgress(Dot key)
    {
        if (!progress.Remove(key, out var report)) return;
        var (version, slot) = running[key];
        ChannelOf(slot)?.Unsent.Enqueue(report with { Version = version });
    }

    OwnerChannel? ChannelOf(int slot)
    {
        foreach (var channel in channels)
            if (channel.Slots.Has(slot)) return channel;
        return null;
    }

    void Take(QueueItem item, Turn turn)
    {
        var slot = item.Slot;
        // An owner that took this host for dead can grant an item that is still here.
        if (running.ContainsKey(item.Key)) running[item.Key] = (item.Version, slot);
        else if (reports.Remove(item.Key, out var sent) && sent.Report.Outcome == RunOutcome.Succeeded) Report(sent.Report, slot, turn);
        else if (item.Details.Isolation == IsolationStep.Requested && Free > 0) BeginIsolation(item, turn);
        else if (MayStart(item) && host.Budget.HasRoomFor(this))
        {
            StartedAt = turn.Monotonic;
            if (suspects.TryGetValue(item.Key, out var suspect)) suspect.Until = turn.Monotonic + ItemCrashRules.WindowOf(item);
            running.Add(item.Key, (item.Version, slot));
            host.Load.OnJobStarted(Cost.ToResources());
            host.Isolation.RunningItems++;
            turn.Signal(new RunItem(handler.Queue, item));
        }
        else
        {
            EndIsolation(item.Key, turn);
            Report(new RunReport(item.Key, item.Version, RunOutcome.Declined, "", default), slot, turn);
        }
    }

    bool MayStart(QueueItem item) => item.Details.Isolation == IsolationStep.None
        ? Offered > 0
        : Free > 0 && suspects.GetValueOrDefault(item.Key)?.Until is not null;

    /// <summary>The suspect starts only once its owner has stored that it is alone, so that a crash is put down to it.</summary>
    void BeginIsolation(QueueItem item, Turn turn)
    {
        EndIsolation(item.Key, turn);
        var suspect = suspects[item.Key] = new Suspect(item);
        host.Isolation.Begin(suspect, ItemCrashRules.WindowOf(item), OnIsolated, turn);

        void OnIsolated(IsolationStep step, Turn later)
        {
            if (step == IsolationStep.None) return;
            suspect.Until = later.Monotonic + Isolation.DefaultDrain; // In case the second grant never comes.
            Report(new RunReport(item.Key, item.Version, RunOutcome.Isolated, "", default) { Value = (long)step }, item.Slot, later);
        }
    }

    void EndIsolation(Dot key, Turn turn)
    {
        if (suspects.Remove(key, out var suspect)) host.Isolation.End(suspect, turn);
    }

    void Report(in RunReport report, int slot, Turn turn)
    {
        if (reports.Count == 0) resendAt = turn.Monotonic + host.Resend;
        reports[report.Key] = (report, slot);
        ChannelOf(slot)?.Unsent.Enqueue(report);
    }
}
