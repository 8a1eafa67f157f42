using Gossip.Core.Backups;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.View;
using Gossip.Core.Wire;
using Gossip.Volumes;
using Gossip.Volumes.Backups;

namespace Gossip.Backups;

/// <summary>Starts the backups that are due, one in the cluster at a time, and records how each ends.</summary>
sealed class BackupScheduler(VolumeContext context, BackupSources sources)
{
    const int MaxErrorBytes = 700;

    static readonly TimeSpan Poll = TimeSpan.FromSeconds(2), IdlePoll = TimeSpan.FromSeconds(10);

    readonly BackupStore store = new(context.Cluster);
    readonly BackupNodes nodes = new(context);

    /// <summary>1 while this node runs a backup, or waits to.</summary>
    int busy;

    string Self => context.Cluster.Node;

    public async Task RunAsync(CancellationToken stop)
    {
        for (var delay = Poll; ; await Task.Delay(delay, context.Cluster.Time, stop))
        {
            if (!context.Cluster.IsSynced()) continue;
            var view = await context.Cluster.LookAsync(Look.WithoutPods, stop);
            delay = view.ObjectIndex.Find(BackupSchedule.Settings) is null ? IdlePoll : Poll;
            if (Interlocked.Exchange(ref busy, 1) == 1) continue;
            try
            {
                await StepAsync(view, stop);
            }
            catch (Exception failed) when (!stop.IsCancellationRequested)
            {
                context.Facts.Note(new NodeNote(NoteLevel.Warning, "BackupFailed", "backup", failed.Message));
            }
            finally
            {
                Volatile.Write(ref busy, 0);
            }
        }
    }

    /// <summary>Waits for a backup that runs already.</summary>
    /// <param name="mayCreate">Never the saved repository: if its directory is not mounted, it would go to the wrong disk.</param>
    public async Task<BackupResult> RunNowAsync(BackupSettings settings, bool mayCreate, BackupCall call, CancellationToken cancel)
    {
        settings.Checked();
        var saved = await store.SettingsAsync(cancel);
        for (; ; await Task.Delay(Poll / 4, context.Cluster.Time, cancel))
        {
            if (Interlocked.Exchange(ref busy, 1) == 0)
                try
                {
                    if (await store.UpdateAsync((status, view) => IsRunning(status, view) ? null : status with { Node = Self }, cancel)
                        is { } begun)
                        return await PerformAsync(
                            settings, begun, mayCreate, (saved ?? settings).Repository == settings.Repository, call, cancel);
                }
                finally
                {
                    Volatile.Write(ref busy, 0);
                }
            call.Progress = "waiting for another backup to end";
        }
    }

    async Task StepAsync(ClusterView view, CancellationToken stop)
    {
        var status = BackupStatus.Of(view);
        if (IsRunning(status, view)) return;
        if (status.Node.Length > 0)
        {
            if (status.Node == Self || BackupNodes.Ranked(view).FirstOrDefault()?.Member.Name == Self)
                await store.UpdateAsync(
                    (now, _) => now.Node == status.Node ? now.Failed(BackupHealth.Interrupted(now.Node), store.Now) : null, stop);
            return;
        }
        if (BackupSettings.Of(view) is not { Schedule: { } schedule } settings || schedule.DueAt(status) > store.Now) return;
        if (await nodes.ChooseAsync(settings, prefersSelf: false, stop) != Self) return;
        var begun = await store.UpdateAsync(
            (now, _) => now.Node.Length == 0 && schedule.DueAt(now) <= store.Now ? now with { Node = Self } : null, stop);
        if (begun is null) return;
        var index = (await PerformAsync(settings, begun, mayCreate: false, counts: true, BackupCall.Unwatched, stop)).Index;
        foreach (var left in index.LeftOut)
            context.Facts.Note(new NodeNote(NoteLevel.Warning, "BackupLeftOut", index.Id, $"the backup lacks {left}"));
        if (index.Missing.Count > 0) throw new VolumeException(Lacks(index));
        context.Facts.Note(new NodeNote(NoteLevel.Information, "BackupCompleted", index.Id, $"{BackupCall.Size(index.Bytes)} saved"));
    }

    /// <summary>The caller is the only one on this node that could run one.</summary>
    bool IsRunning(BackupStatus status, ClusterView view) =>
        status.Node.Length > 0 && status.Node != Self && view.Nodes.Any(node => node.Member.Name == status.Node && node.Member.IsLive);

    /// <param name="counts">A backup to another repository says nothing about the saved one.</param>
    async Task<BackupResult> PerformAsync(
        BackupSettings settings, BackupStatus begun, bool mayCreate, bool counts, BackupCall call, CancellationToken cancel)
    {
        var started = store.Now;
        BackupResult result;
        try
        {
            result = await new BackupRun(context, sources, settings, call).PerformAsync(begun.Cluster, mayCreate, cancel);
        }
        catch (Exception failed)
        {
            var error = cancel.IsCancellationRequested ? "the backup was cancelled: run 'gossip backup' again" : failed.Message;
            await EndAsync((status, _) => status.Failed(Codec.Cut(error, MaxErrorBytes), store.Now));
            throw;
        }
        await EndAsync((status, view) =>
        {
            var times = status.VolumeTimes();
            foreach (var uid in result.Claims) times[uid] = started;
            var claims = view.ObjectIndex.OfKind(PersistentVolumeClaimKind.Kind).Select(claim => claim.Uid.ToString()).ToHashSet();
            status = status.WithVolumeTimes(times.Where(one => claims.Contains(one.Key))) with
            {
                PruneError = Codec.Cut(result.PruneError, MaxErrorBytes),
            };
            return result.Index.Missing.Count > 0
                ? status.Failed(Codec.Cut(Lacks(result.Index), MaxErrorBytes), store.Now)
                : status with { EndedAt = store.Now, GoodEndedAt = store.Now, GoodAt = started, Failures = 0, Error = "" };
        });
        return result;

        async Task EndAsync(Func<BackupStatus, ClusterView, BackupStatus> change)
        {
            // A node that stops must not wait for long. Another one then records the interruption.
            using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(cancel.IsCancellationRequested ? 3 : 60));
            await store.UpdateAsync(
                (status, view) => (counts ? change(status, view) : status) with { Node = status.Node == Self ? "" : status.Node },
                limit.Token);
        }
    }

    static string Lacks(BackupIndex index) =>
        $"backup {index.Id} lacks {index.Missing[0]}{(index.Missing.Count > 1 ? $", and {index.Missing.Count - 1} more" : "")}";
}
