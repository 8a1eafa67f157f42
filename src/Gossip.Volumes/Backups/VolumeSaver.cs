using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables.Claims;
using Gossip.Volumes.Storage;

namespace Gossip.Volumes.Backups;

/// <summary>A volume cannot be saved because of something that its namespace's editors control.</summary>
sealed class VolumeSkippedException(string message) : IOException(message);

/// <summary>
/// Saves volumes of this node as they are at one instant. It makes a local copy first, so that no pod waits for the repository.
/// </summary>
sealed class VolumeSaver(VolumeContext context, Restic restic, string[] tags, BackupCall call)
{
    const long Reserve = 256 << 20;

    /// <summary>restic reads holes as zeros, which takes about an hour for each TiB.</summary>
    const long MaxHoles = 512L << 30;

    static readonly TimeSpan StopMargin = TimeSpan.FromSeconds(90), MaxGracePeriod = TimeSpan.FromMinutes(10);

    /// <param name="Copy">A directory of its own.</param>
    sealed record Source(LocalVolume Volume, OpenVolume Open, string Copy)
    {
        public string Name => $"{Volume.Claim.Namespace}/{Volume.Claim.Name}";

        public long Size { get; } = Open.Image is null ? 0 : new FileInfo(Open.Image).Length;

        /// <summary>The image or the directory.</summary>
        public string Copied => Path.Combine(Copy, VolumeStore.FilesDirectory);
    }

    readonly List<Source> sources = [], unused = [];

    public static string ScratchIn(VolumeStore store) => Path.Combine(store.WorkDirectory, "backup");

    /// <summary>How long a backup waits for pods to stop. It does not wait out a grace period that would hold up all others.</summary>
    public static TimeSpan StopTimeout(IEnumerable<TimeSpan> gracePeriods) =>
        gracePeriods.Where(period => period <= MaxGracePeriod).DefaultIfEmpty().Max() + StopMargin;

    /// <summary>Null unless the holes of its sparse files would take hours to read, and its data no time.</summary>
    public static string? WhyTooSparse(TreeUsage usage) => usage.Holes < MaxHoles || usage.Holes / 100 < usage.Bytes ? null
        : $"its sparse files, such as {usage.SparsestFile}, have {BackupCall.Size(usage.Holes)} of holes that restic would read: "
        + "remove them, or leave the volume out of backups";

    /// <param name="claims">Those that pods use together.</param>
    public async Task<SavedVolume[]> SaveAsync(Uid[] claims, CancellationToken cancel)
    {
        using var scratch = new Scratch(ScratchIn(context.Store));
        List<SavedVolume> saved = [];
        string? whyStopped;
        try
        {
            foreach (var claim in claims)
            {
                OwnerOnly.CreateFolder(scratch[claim.ToString()]);
                var volume = await OwnAsync(claim, cancel);
                // Opening would create the volume, at any size that its claim names.
                if (volume.State == FilesState.New && context.Store.FindFiles(volume) is null)
                {
                    unused.Add(new Source(volume, new OpenVolume("", null, null), scratch[claim.ToString()]));
                    continue;
                }
                sources.Add(new Source(volume, context.Store.Open(volume), scratch[claim.ToString()]));
                if (volume.IsReplicated) StagedVolume.RemoveLeftovers(sources[^1].Open.Mount!);
                if (WhyTooSparse(TreeUsage.Of(sources[^1].Open.Directory, 1, cancel)) is { } why) throw new VolumeSkippedException(why);
            }
            whyStopped = sources.Exists(one => one.Open.Image is null) ? "it or another of their volumes is a plain directory"
                : Freezer.IsPossible ? null
                : "fsfreeze is not installed";
            if (sources.TrueForAll(one => one.Open.Image is null)) whyStopped = "it is a plain directory";
            if (sources.Count > 0 && !await TryCopyAsync(freezes: whyStopped is null, cancel))
            {
                await restic.WaitForLockAsync(cancel); // before the pods are stopped
                await WhileStoppedAsync(async token =>
                {
                    foreach (var one in sources) saved.Add(await UploadAsync(one, one.Open.Directory, "no local copy was possible", token));
                }, cancel);
            }
            foreach (var claim in claims) await OwnAsync(claim, cancel);
        }
        finally
        {
            foreach (var source in sources) source.Open.Dispose();
        }
        foreach (var source in sources.Skip(saved.Count))
        {
            using var image = whyStopped is null ? context.Store.Mount(source.Copied, 0) : null;
            saved.Add(await UploadAsync(source, image?.Directory ?? source.Copied, whyStopped, cancel));
        }
        foreach (var source in unused)
        {
            VolumeStore.CreateFiles(source.Copied);
            saved.Add(await UploadAsync(source, source.Copied, null, cancel));
        }
        return [.. saved];
    }

    /// <param name="freezes">Copies the images while they are frozen. Otherwise it copies the files while the pods are stopped.</param>
    async Task<bool> TryCopyAsync(bool freezes, CancellationToken cancel)
    {
        call.Progress = $"copying {sources[0].Name}";
        string[] mounts = [.. sources.Select(one => one.Open.Mount!)];
        if (freezes && await CanCloneAsync(cancel))
        {
            await Freezer.WhileFrozenAsync(mounts, CloneAsync, cancel);
            return true;
        }
        string[] paths = [.. sources.Select(one => freezes ? one.Open.Image! : one.Open.Directory)];
        if (!OperatingSystem.IsLinux()) return false;
        if (!freezes && paths.Any(path => TreeUsage.Of(path, 1, cancel).IsTooDeep)) return false;
        var (total, done) = (paths.Sum(path => LocalCopy.BytesOf(path, cancel)), 0L);
        // Volumes are sparse, so their pods need the free space too.
        if (total + Reserve > new DriveInfo(context.Store.WorkDirectory).AvailableFreeSpace / 2) return false;
        LocalCopy[] copies = [.. paths.Zip(sources, (path, source) => new LocalCopy(path, source.Copied))];
        try
        {
            await PassAsync(cancel);
            await (freezes ? Freezer.WhileFrozenAsync(mounts, PassAsync, cancel) : WhileStoppedAsync(PassAsync, cancel));
            return true;
        }
        finally
        {
            foreach (var copy in copies) await copy.DisposeAsync();
        }

        async Task PassAsync(CancellationToken token)
        {
            foreach (var copy in copies)
                await copy.PassAsync(bytes => call.Progress = $"copying {sources[0].Name}: {BackupCall.Size(done += bytes)}", token);
        }
    }

    async Task<bool> CanCloneAsync(CancellationToken cancel)
    {
        try
        {
            await CloneAsync(cancel);
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    async Task CloneAsync(CancellationToken cancel)
    {
        foreach (var one in sources) await DiskCommand.RunAsync("cp", ["--reflink=always", "--", one.Open.Image!, one.Copied], cancel);
    }

    async Task WhileStoppedAsync(Func<CancellationToken, Task> work, CancellationToken cancel)
    {
        List<IAsyncDisposable> holds = [];
        try
        {
            call.Progress = $"stopping the pods of {sources[0].Name}";
            foreach (var source in sources) holds.Add(await HoldAsync(source, cancel));
            await work(cancel);
        }
        finally
        {
            foreach (var hold in holds) await hold.DisposeAsync();
        }
    }

    async Task<IAsyncDisposable> HoldAsync(Source source, CancellationToken cancel)
    {
        var pods = Moving.ClaimGroup.Of(source.Volume.Claim, await context.Cluster.LookAsync(cancel)).Pods;
        var timeout = StopTimeout(pods.Select(pod => pod.Template.TerminationGrace));
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(timeout);
        try
        {
            return await context.HoldAsync(source.Volume.Uid, "is being backed up", limit.Token);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw new VolumeSkippedException(FormattableString.Invariant($"its pods did not stop within {timeout.TotalSeconds:0} s: ")
                + "check their preStop hooks, and give them a grace period of at most 10 minutes");
        }
        catch (VolumeException rejected)
        {
            throw new VolumeSkippedException(rejected.Message);
        }
    }

    async Task<SavedVolume> UploadAsync(Source source, string directory, string? whyStopped, CancellationToken cancel)
    {
        call.Progress = $"saving {source.Name}";
        // A link would be saved as a link.
        directory = Directory.ResolveLinkTarget(directory, returnFinalTarget: true)?.FullName ?? directory;
        var (snapshot, bytes) = await restic.SaveAsync(
            directory, [.. tags, "part=volume", $"volume={source.Name}"],
            done => call.Progress = $"saving {source.Name}: {BackupCall.Size(done)}", cancel);
        return new SavedVolume(source.Name, context.Cluster.Node, snapshot, Path.GetFileName(directory), bytes, whyStopped)
        {
            Size = source.Size,
        };
    }

    /// <summary>Asked again after the copy: a deletion, a takeover or a restore may have removed files meanwhile.</summary>
    async Task<LocalVolume> OwnAsync(Uid claim, CancellationToken cancel)
    {
        var volume = await context.OwnVolumeAsync(claim, cancel);
        var annotations = (await context.Cluster.LookAsync(cancel)).ObjectIndex.Find(claim)?[Fields.Annotations] ?? default;
        // The mark alone changes no file, and any user of the claim can set it.
        return ClaimRestore.IsUnfinished(annotations) && (volume.State == FilesState.New || VolumeRestorer.HasBegun(context.Store, claim)
                || volume.IsReplicated && StagedVolume.IsPartial(context.Store, volume))
            ? throw new VolumeSkippedException("its restore has not finished: run 'gossip restore' again")
            : volume;
    }
}
