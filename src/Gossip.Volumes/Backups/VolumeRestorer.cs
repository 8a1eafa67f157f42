using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables.Claims;
using Gossip.Volumes.Storage;

namespace Gossip.Volumes.Backups;

/// <summary>Puts saved files in the volume of a claim that is marked with <see cref="ClaimRestore.Unfinished"/>.</summary>
sealed class VolumeRestorer(VolumeContext context)
{
    static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100), MaxWait = TimeSpan.FromMinutes(2);

    readonly VolumeStore store = context.Store;
    readonly List<StagedVolume> staged = [];
    readonly SemaphoreSlim swapping = new(1);

    /// <summary>Whether a restore has begun to write in the volume, and has not ended.</summary>
    public static bool HasBegun(VolumeStore store, Uid claim) => File.Exists(NoteOf(store, claim));

    /// <summary>From now on the files are the pods'.</summary>
    public static void Forget(VolumeStore store, Uid claim)
    {
        if (HasBegun(store, claim)) File.Delete(NoteOf(store, claim));
    }

    /// <summary>
    /// Fetches the volumes while their pods run on, says so, and keeps them for <see cref="RestoreAsync"/> until the caller hangs up.
    /// </summary>
    public async Task StageAsync(
        IEnumerable<(Uid Claim, SnapshotFetcher Fetcher)> volumes, Func<Task> announce, CancellationToken cancel)
    {
        List<StagedVolume> own = [];
        try
        {
            foreach (var (claim, fetcher) in volumes)
            {
                own.Add(await FetchAsync(await RetryAsync(() => context.OwnVolumeAsync(claim, cancel), cancel), fetcher, cancel));
                lock (staged) staged.Add(own[^1]);
            }
            await announce();
            await Task.Delay(Timeout.Infinite, cancel);
        }
        finally
        {
            lock (staged) own.RemoveAll(one => !staged.Remove(one));
            foreach (var unused in own) unused.Dispose();
        }
    }

    /// <param name="stop">Ends with the node. A caller that hangs up must not leave a volume half overwritten.</param>
    public async Task RestoreAsync(Uid claim, SnapshotFetcher fetcher, bool mayReplace, CancellationToken stop, CancellationToken cancel)
    {
        fetcher.Call.Progress = $"preparing {fetcher.Saved.Claim}";
        var volume = await RetryAsync(() => MarkedAsync(claim, cancel), cancel);
        using var fresh = Take(claim, fetcher.Saved) ?? await FetchAsync(volume, fetcher, cancel);
        fetcher.Call.Progress = $"stopping the pods of {fetcher.Saved.Claim}";
        await using var hold = await context.HoldAsync(claim, "is being restored", cancel);
        await swapping.WaitAsync(cancel);
        try
        {
            fetcher.Call.Progress = $"replacing the files of {fetcher.Saved.Claim}";
            volume = await MarkedAsync(claim, cancel);
            if (fresh.NeedsMount != NeedsMount(volume))
                throw new VolumeException($"the volume of {fetcher.Saved.Claim} has changed meanwhile: run the restore again");
            using var open = fresh.NeedsMount ? await OpenAsync(volume, cancel) : null;
            Begin(volume, fetcher.Saved, mayReplace || IsEmpty(volume));
            if (open is null) await fresh.ReplaceLocalAsync(volume, stop);
            else await fresh.ReplaceReplicatedAsync(open.Mount!, stop);
        }
        finally
        {
            swapping.Release();
        }
    }

    StagedVolume? Take(Uid claim, SavedVolume saved)
    {
        lock (staged)
            return staged.Find(one => one.Claim == claim && one.Saved == saved) is { } found && staged.Remove(found) ? found : null;
    }

    async Task<StagedVolume> FetchAsync(LocalVolume volume, SnapshotFetcher fetcher, CancellationToken cancel)
    {
        // An earlier attempt may still be overwriting this volume.
        await swapping.WaitAsync(cancel);
        swapping.Release();
        if (!NeedsMount(volume)) return await StagedVolume.OfLocalAsync(store, volume, fetcher, cancel);
        using var open = await OpenAsync(volume, cancel);
        return await StagedVolume.OfReplicatedAsync(store, volume.Uid, open.Mount!, fetcher, cancel);
    }

    /// <summary>A new replicated volume gets its image as a local one does, and is replicated from then on.</summary>
    bool NeedsMount(LocalVolume volume) =>
        volume.IsReplicated && (volume is not { AwaitsRestore: true, State: FilesState.New } || store.FindFiles(volume) is not null);

    Task<OpenVolume> OpenAsync(LocalVolume volume, CancellationToken cancel) =>
        RetryAsync(async () => store.Open(await context.OwnVolumeAsync(volume.Uid, cancel)), cancel);

    /// <summary>Remembers that any files are this restore's own, so that it can be repeated. A new claim may find retained ones.</summary>
    void Begin(LocalVolume volume, SavedVolume saved, bool mayWrite)
    {
        var note = NoteOf(store, volume.Uid);
        if (!mayWrite && !(File.Exists(note) && File.ReadAllText(note) == saved.Snapshot))
            throw new VolumeException(
                $"node {context.Cluster.Node} has files for this claim already. To overwrite them, pass '--existing-volumes replace'");
        OwnerOnly.CreateFolder(Path.GetDirectoryName(note)!);
        OwnerOnly.Write(note, saved.Snapshot);
    }

    static string NoteOf(VolumeStore store, Uid claim) => Path.Combine(store.WorkDirectory, "restored", claim.ToString());

    bool IsEmpty(LocalVolume volume)
    {
        if (!NeedsMount(volume) && store.FindFiles(volume) is null) return true;
        using var open = store.Open(volume);
        return !Directory.EnumerateFileSystemEntries(open.Directory).Any();
    }

    async Task<LocalVolume> MarkedAsync(Uid claim, CancellationToken cancel) =>
        ClaimRestore.IsUnfinished((await context.Cluster.LookAsync(cancel)).ObjectIndex.Find(claim)?[Fields.Annotations] ?? default)
            ? await context.OwnVolumeAsync(claim, cancel)
            : throw new VolumeException($"the claim was deleted, or lost its annotation {ClaimRestore.Unfinished}: run the restore again");

    /// <summary>The claim was written through another node, and a replicated volume is mounted some time after that.</summary>
    static async Task<T> RetryAsync<T>(Func<Task<T>> attempt, CancellationToken cancel)
    {
        for (var started = TimeProvider.System.GetTimestamp(); ; await Task.Delay(Poll, cancel))
            try
            {
                return await attempt();
            }
            catch (VolumeException) when (TimeProvider.System.GetElapsedTime(started) < MaxWait)
            {
                // Not yet.
            }
    }
}
