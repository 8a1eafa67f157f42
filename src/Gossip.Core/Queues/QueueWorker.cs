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

    readonly Dictionary<Dot, (int Version, int Slot)> running = [];
    readonly Dictionary<Dot, (RunReport Report, int Slot)> reports = [];
    OwnerChannel[] channels = [];
    int nextChannel = host.Random.Below(QueueSlots.Total);
    Instant resendAt;

    public bool HasReported => reports.Count == 0;

    /// <summary>Since when an owner has not opened a session, or none has confirmed a report.</summary>
    public Instant? WaitsSince { get; private set; }

    bool TakesItems => !host.IsStopping || (host.ServesWaitingCallers && client.HasWatches);

    int Free => !TakesItems || reports.Count >= MaxReports ? 0 : Math.Max(0, handler.Concurrency - running.Count);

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
            channel.ReportedCredit--;
            channel.Credit = Math.Max(0, channel.Credit - 1);
            channel.GrantedBytes += item.Size;
            Take(item, turn);
        }
        foreach (var run in grant.Cancelled)
            if (running.ContainsKey(run.Key)) turn.Signal(new CancelRun(handler.Queue, run.Key));
    }

    public void OnEnded(in RunReport report, Turn turn)
    {
        if (running.Remove(report.Key, out var run)) Report(report with { Version = run.Version }, run.Slot, turn);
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
        OwnerChannel.Share(channels, Free, ref nextChannel);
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
                handler.Queue, channel.Session, channel.Seen, channel.Credit, handler.Policy, batch, isHeartbeat, held);
            host.Send(channel.Owner.Id, pull with { Slots = channel.Slots }, turn);
            (isHeartbeat, channel.ReportedCredit, channel.GrantedBytes) = (false, channel.Credit, 0);
        }
        host.FlushAt(channel.HeartbeatAt, turn);
    }

    IEnumerable<QueueRun> RunsIn(QueueSlots slots) =>
        running.Where(run => slots.Has(run.Value.Slot)).Select(run => new QueueRun(run.Key, run.Value.Version))
            .Concat(reports.Values.Where(one => slots.Has(one.Slot)).Select(one => new QueueRun(one.Report.Key, one.Report.Version)));

    OwnerChannel? ChannelOf(int slot)
    {
        foreach (var channel in channels)
            if (channel.Slots.Has(slot)) return channel;
        return null;
    }

    void Take(QueueItem item, Turn turn)
    {
        var slot = QueueSlots.SlotOf(item.Id);
        // An owner that took this host for dead can grant an item that is still here.
        if (running.ContainsKey(item.Key)) running[item.Key] = (item.Version, slot);
        else if (reports.Remove(item.Key, out var sent) && sent.Report.Outcome == RunOutcome.Succeeded) Report(sent.Report, slot, turn);
        else if (Free == 0) Report(new RunReport(item.Key, item.Version, RunOutcome.Released, "", default), slot, turn);
        else
        {
            running.Add(item.Key, (item.Version, slot));
            turn.Signal(new RunItem(handler.Queue, item));
        }
    }

    void Report(in RunReport report, int slot, Turn turn)
    {
        if (reports.Count == 0) resendAt = turn.Monotonic + host.Resend;
        reports[report.Key] = (report, slot);
        ChannelOf(slot)?.Unsent.Enqueue(report);
    }
}
