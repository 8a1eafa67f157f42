using Gossip.Core.Backups;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.View;
using Gossip.Core.Wire;
using Gossip.Volumes;
using Gossip.Volumes.Backups;

namespace Gossip.Backups;

/// <summary>Starts the backups and checks that are due, one in the cluster at a time, and records how each ends.</summary>
sealed class BackupScheduler(VolumeContext context, BackupSources sources)
{
    const int MaxErrorBytes = 700;

    static readonly TimeSpan Poll = TimeSpan.FromSeconds(2), IdlePoll = TimeSpan.FromSeconds(10);

    /// <summary>A backup or a check that this node has begun.</summary>
    sealed record Job(Restic Restic, RepositoryCheck Check, string Cluster, BackupCall Call)
    {
        /// <summary>Whether the cluster's status is about it. Another repository says nothing about the saved one.</summary>
        public bool Counts { get; set; }
    }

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
    /// <param name="added">Volumes to leave out of this one alone.</param>
    public Task<BackupResult> RunNowAsync(
        BackupSettings settings, bool mayCreate, VolumeExclusions added, BackupCall call, CancellationToken cancel) =>
        InTurnAsync(settings, call, async job =>
        {
            var saved = await store.ExclusionsAsync(cancel);
            // A backup to another repository has at least what the scheduled ones have.
            if (!job.Counts) saved = saved with { Claims = [] };
            return await BackUpAsync(job, new BackupRequest(mayCreate, IsScheduled: false, saved, added), cancel);
        }, cancel);

    /// <returns>The ids of the backups that were removed, and what is wrong with the repository.</returns>
    public Task<(string[] Removed, string[] Warnings)> CheckNowAsync(
        BackupSettings settings, bool removesDamaged, BackupCall call, CancellationToken cancel) =>
        InTurnAsync(settings, call, job => CheckAsync(job, removesDamaged, cancel), cancel);

    async Task<T> InTurnAsync<T>(BackupSettings settings, BackupCall call, Func<Job, Task<T>> work, CancellationToken cancel)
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
                        return await work(JobOf(settings, begun, (saved ?? settings).Repository == settings.Repository, call));
                }
                finally
                {
                    Volatile.Write(ref busy, 0);
                }
            call.Progress = "waiting for another backup or check to end. 'gossip backup --schedule off' stops a scheduled one";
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
        if (BackupSettings.Of(view) is not { Schedule: { } schedule } settings) return;
        var isBackup = schedule.DueAt(status) <= store.Now;
        if (!IsDue(status) || await nodes.ChooseAsync(settings, prefersSelf: false, stop) != Self) return;
        if (settings.Problem() is { } problem)
        {
            if (isBackup) await store.UpdateAsync((now, _) => IsDue(now) ? now.Failed(problem, store.Now) : null, stop);
            return;
        }
        var begun = await store.UpdateAsync((now, _) => now.Node.Length == 0 && IsDue(now) ? now with { Node = Self } : null, stop);
        if (begun is null) return;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var job = JobOf(settings, begun, counts: true, BackupCall.Unwatched);
        var watching = CancelWhenUnwantedAsync(job, limit);
        try
        {
            if (isBackup) await RunScheduledAsync(job, VolumeExclusions.Of(view), limit.Token);
            else NoteWarnings((await CheckAsync(job, removesDamaged: false, limit.Token)).Warnings);
        }
        catch (Exception) when (!job.Counts)
        {
            // The user has turned it off.
        }
        finally
        {
            await limit.CancelAsync();
            await watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        bool IsDue(BackupStatus now) => (isBackup ? schedule.DueAt(now) : BackupChecks.DueAt(now)) <= store.Now;
    }

    /// <summary>When the schedule is turned off, or the repository changes.</summary>
    async Task CancelWhenUnwantedAsync(Job job, CancellationTokenSource limit)
    {
        while (BackupSettings.Of(await context.Cluster.LookAsync(Look.WithoutPods, limit.Token)) is { Schedule: not null } saved
            && saved.Repository == job.Restic.Runner.Settings.Repository)
            await Task.Delay(Poll / 4, context.Cluster.Time, limit.Token);
        job.Counts = false;
        await limit.CancelAsync();
    }

    async Task RunScheduledAsync(Job job, VolumeExclusions exclusions, CancellationToken cancel)
    {
        var result = await BackUpAsync(job, new BackupRequest(MayCreate: false, IsScheduled: true, exclusions, new([])), cancel);
        var index = result.Index;
        NoteWarnings(result.Warnings);
        foreach (var left in index.LeftOut)
            context.Facts.Note(new NodeNote(NoteLevel.Warning, "BackupLeftOut", index.Id, VolumeExclusions.WarningOf(left)));
        if (index.Missing.Count > 0) throw new VolumeException(Lacks(index));
        context.Facts.Note(new NodeNote(NoteLevel.Information, "BackupCompleted", index.Id, $"{BackupCall.Size(index.Bytes)} saved"));
    }

    void NoteWarnings(string[] warnings)
    {
        foreach (var warning in warnings) context.Facts.Note(new NodeNote(NoteLevel.Warning, "BackupCheckFailed", "backup", warning));
    }

    Job JobOf(BackupSettings settings, BackupStatus begun, bool counts, BackupCall call)
    {
        var restic = new Restic(new ResticRunner(settings, context.Store, Self, call));
        var checkedSoFar = counts ? begun : new BackupStatus { Cluster = begun.Cluster, Since = store.Now };
        return new Job(restic, new RepositoryCheck(restic, checkedSoFar, store.Now, call), begun.Cluster, call) { Counts = counts };
    }

    /// <summary>The caller is the only one on this node that could run one.</summary>
    bool IsRunning(BackupStatus status, ClusterView view) =>
        status.Node.Length > 0 && status.Node != Self && view.Nodes.Any(node => node.Member.Name == status.Node && node.Member.IsLive);

    async Task<(string[] Removed, string[] Warnings)> CheckAsync(Job job, bool removesDamaged, CancellationToken cancel)
    {
        try
        {
            await job.Check.RunAsync(cancel);
            if (!removesDamaged) return ([], job.Check.Warnings());
            if (job.Check.Error.Length > 0) throw new VolumeException(job.Check.Warnings()[^1]);
            return (await job.Check.RemoveDamagedAsync(cancel), job.Check.Warnings());
        }
        finally
        {
            await EndAsync(job, (status, _) => status, cancel);
        }
    }

    async Task<BackupResult> BackUpAsync(Job job, BackupRequest request, CancellationToken cancel)
    {
        var started = store.Now;
        BackupResult result;
        try
        {
            result = await new BackupRun(context, sources, job.Restic, job.Check, request, job.Call).PerformAsync(job.Cluster, cancel);
        }
        catch (Exception failed)
        {
            var error = cancel.IsCancellationRequested ? "the backup was cancelled: run 'gossip backup' again" : failed.Message;
            await EndAsync(job, (status, _) => status.Failed(Codec.Cut(error, MaxErrorBytes), store.Now), cancel);
            throw;
        }
        await EndAsync(job, (status, view) =>
        {
            var times = status.VolumeTimes();
            foreach (var uid in result.Claims) times[uid] = started;
            var claims = view.ObjectIndex.OfKind(PersistentVolumeClaimKind.Kind).Select(claim => claim.Uid.ToString()).ToHashSet();
            status = status.WithVolumeTimes(times.Where(one => claims.Contains(one.Key))) with
            {
                PruneError = Codec.Cut(result.PruneError, MaxErrorBytes),
            };
            var lacks = result.Index.Missing.Count == 0 ? "" : Codec.Cut(Lacks(result.Index), MaxErrorBytes);
            return result.Index.Missing.Count > result.Index.SkippedVolumes.Count
                ? status.Failed(lacks, store.Now)
                : status.Succeeded(started, lacks, store.Now);
        }, cancel);
        return result;
    }

    async Task EndAsync(Job job, Func<BackupStatus, ClusterView, BackupStatus> change, CancellationToken cancel)
    {
        // A node that stops must not wait for long. Another one then records the interruption.
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(cancel.IsCancellationRequested && job.Counts ? 3 : 60));
        await store.UpdateAsync((status, view) =>
        {
            var next = job.Counts ? job.Check.Record(change(status, view), store.Now) : status;
            return next with { Node = status.Node == Self ? "" : status.Node };
        }, limit.Token);
    }

    static string Lacks(BackupIndex index) =>
        $"backup {index.Id} lacks {index.Missing[0]}{(index.Missing.Count > 1 ? $", and {index.Missing.Count - 1} more" : "")}";
}
