using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Images.Formats;
using Gossip.Images.Layers;
using Gossip.Images.Storage;

namespace Gossip.Images.Cache;

/// <summary>
/// Frees the disk. When it fills, unused images go, least recently used first. What nothing refers to goes after an hour in any case.
/// An image of a running or sleeping pod, a held blob and a pushed blob always stay.
/// </summary>
/// <param name="pushed">The blobs that are kept as data. Null while they are not known: then no blob is deleted.</param>
sealed class ImageCollector(
    BlobStore blobs, LayerStore layers, ImageCache cache, ImageOptions options, Func<IReadOnlySet<Digest>?> pushed, Action<NodeNote> log,
    TimeProvider time)
{
    public static readonly TimeSpan Period = TimeSpan.FromMinutes(1), Grace = TimeSpan.FromHours(1);
    static readonly TimeSpan SweepPeriod = TimeSpan.FromMinutes(10);

    readonly SemaphoreSlim oneAtATime = new(1);
    DateTimeOffset nextSweep;
    bool reportedFull;

    public Func<DiskSpace> MeasureDisk { get; init; } = () => DiskSpace.Of(blobs.Root);

    public Func<IEnumerable<SleepingImage>> OfSleepers { get; init; } = () => [];

    /// <summary>Has no timer while the store is empty. Ends without an error when it is stopped.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        try
        {
            await AloneAsync(layers.RemoveLeftovers, stop).ConfigureAwait(false);
            while (true)
            {
                var addition = blobs.NextAddition;
                if (blobs.IsEmpty && layers.All().Count == 0) await addition.WaitAsync(stop).ConfigureAwait(false);
                // The wait comes first: after a reboot, pods need a moment to take their images again.
                await Task.Delay(Period, time, stop).ConfigureAwait(false);
                await CollectAsync(0, stop).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
        }
    }

    /// <summary>Collects as if so many more bytes were on the disk already. An error of the disk is logged, not thrown.</summary>
    public Task CollectAsync(long bytesNeeded, CancellationToken cancel) => AloneAsync(() => Collect(bytesNeeded, cancel), cancel);

    async Task AloneAsync(Action work, CancellationToken cancel)
    {
        await oneAtATime.WaitAsync(cancel).ConfigureAwait(false);
        try
        {
            await Task.Run(work, cancel).ConfigureAwait(false);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            log(new NodeNote(NoteLevel.Warning, "ImageGCFailed", blobs.Root, $"Cannot remove unused images: {error.Message}"));
        }
        finally
        {
            oneAtATime.Release();
        }
    }

    void Collect(long bytesNeeded, CancellationToken cancel)
    {
        layers.RemoveLeftovers();
        var now = time.GetUtcNow();
        if (now >= nextSweep || now < nextSweep - SweepPeriod) Sweep(now, now - Grace);
        var disk = MeasureDisk();
        // A manifest can state any size. One that could never fit must not empty the cache.
        var needed = bytesNeeded < 0 || bytesNeeded > disk.Capacity ? 0 : bytesNeeded;
        if (options.HighDiskPercent == 100 || disk.Capacity == 0 || disk.Used + needed < Share(disk, options.HighDiskPercent))
        {
            reportedFull = false;
            return;
        }
        var excess = disk.Used + needed - Share(disk, options.LowDiskPercent);
        var freed = Sweep(now, DateTimeOffset.MaxValue);
        var sleeping = OfSleepers();
        foreach (var image in cache.Unused().Where(image => !sleeping.Any(image.Is)))
        {
            // Some file systems show freed space only later, so the sum counts too.
            if (Math.Max(freed, disk.Used - MeasureDisk().Used) >= excess) return;
            cancel.ThrowIfCancellationRequested();
            freed += Remove(image);
        }
        if (reportedFull || freed >= excess || MeasureDisk().Used < Share(disk, options.HighDiskPercent)) return;
        reportedFull = true;
        log(new NodeNote(NoteLevel.Warning, "FreeDiskSpaceFailed", blobs.Root,
            $"The disk is over {options.HighDiskPercent} % full, and no unused image is left. Free some space, or remove pushed images."));
    }

    long Remove(CachedImage image)
    {
        if (!blobs.UnlessHeld(image.Manifest, () => cache.TryRemove(image))) return 0;
        var freed = DeleteLayers(DateTimeOffset.MaxValue) + image.Blobs.Distinct().Sum(DeleteBlob);
        log(new NodeNote(NoteLevel.Information, "ImageRemoved", image.ToString(),
            $"It was unused, and the disk is filling: freed {freed >> 20} MiB."));
        return freed;
    }

    /// <summary>Deletes what no image refers to. A blob always has its hour, since it may be part of a push.</summary>
    long Sweep(DateTimeOffset now, DateTimeOffset layersBefore)
    {
        nextSweep = now + SweepPeriod;
        blobs.DropSuspended(now - Grace);
        var freed = DeleteLayers(layersBefore);
        if (pushed() is not { } data) return freed;
        var cached = cache.All().SelectMany(image => image.Blobs).ToHashSet();
        foreach (var (digest, file) in blobs.List())
            if (!cached.Contains(digest) && !data.Contains(digest) && file.LastWriteTimeUtc <= now - Grace) freed += DeleteBlob(digest);
        return freed;
    }

    long DeleteBlob(Digest blob) => blobs.SizeOf(blob) is { } size && blobs.TryDelete(blob, () =>
        pushed()?.Contains(blob) != false || cache.HasUnknownUse || cache.All().Any(image => image.Blobs.Contains(blob))) ? size : 0;

    long DeleteLayers(DateTimeOffset unpackedBefore)
    {
        var all = layers.All().ToDictionary(layer => layer.Id);
        var images = BlobsOfImages();
        var freed = 0L;
        foreach (var layer in all.Values)
            if (!IsWanted(layer, images) && layers.UnpackedAt(layer) <= unpackedBefore
                && layers.TryDelete(layer, () => cache.HasUnknownUse || IsWanted(layer, BlobsOfImages())))
                freed += layer.DiskBytes;
        return freed;

        // An image that has the blobs of a layer and of all below it.
        bool IsWanted(UnpackedLayer top, List<HashSet<Digest>> candidates) => candidates.Exists(image =>
        {
            for (var layer = top; layer is not null; layer = all.GetValueOrDefault(layer.Parent))
                if (!image.Contains(layer.Blob)) return false;
            return true;
        });
    }

    List<HashSet<Digest>> BlobsOfImages() => [.. cache.All().Select(image => image.Blobs.ToHashSet())];

    static long Share(DiskSpace disk, int percent) => (long)((Int128)disk.Capacity * percent / 100);
}
