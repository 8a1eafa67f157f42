using Gossip.Core.Images;
using Gossip.Core.Primitives;
using Gossip.Images.Formats;
using Gossip.Images.Peers;
using Gossip.Images.Storage;
using Gossip.Node.Streams;

namespace Gossip.Images.Pushed;

/// <summary>Does this node's part of what <see cref="ImageCopies"/> decides, one image at a time.</summary>
sealed class CopyRepair(
    ClusterLink cluster, BlobStore blobs, CatalogStore records, PushedBlobs content, SecondCopy second, Action<NodeNote> note)
{
    /// <summary>When this node first saw each image lack a copy, or last failed to take one.</summary>
    Dictionary<(string, Digest), (long Since, bool HasFailed)> shortages = [];

    /// <returns>When to run again even if nothing changes; null for never.</returns>
    public async Task<TimeSpan?> RunAsync(ImageCatalog catalog, CancellationToken cancel)
    {
        var (earlier, next) = (shortages, (TimeSpan?)null);
        shortages = [];
        foreach (var manifest in catalog.All)
        {
            var key = (manifest.Repository, manifest.Digest);
            TimeSpan? wait;
            try
            {
                // The image may be older than its namespace, or than these records.
                if (manifest.Holders.Contains(cluster.Node))
                    await records.RecordOwnerAsync(manifest.Repository, catalog, cancel).ConfigureAwait(false);
                wait = manifest.Holders.Contains(cluster.Node)
                    ? await KeepAsync(manifest, catalog.CopiesOf(manifest), cancel).ConfigureAwait(false)
                    : await TakeAsync(manifest, catalog.CopiesOf(manifest), earlier, cancel).ConfigureAwait(false);
            }
            catch (Exception failed) when (failed is PushException or PeerException or IOException or UnauthorizedAccessException)
            {
                if (!earlier.GetValueOrDefault(key).HasFailed) Note(NoteLevel.Warning, "ImageNotCopied", manifest, failed.Message);
                shortages[key] = (cluster.Time.GetTimestamp(), HasFailed: true);
                wait = ImageCopies.Turn;
            }
            if (next is null || wait < next) next = wait;
        }
        return next;
    }

    async Task<TimeSpan?> TakeAsync(
        PushedManifest manifest, ImageCopies copies, Dictionary<(string, Digest), (long Since, bool HasFailed)> earlier,
        CancellationToken cancel)
    {
        if (copies.TakesAfter(cluster.Node) is not { } delay) return null;
        var key = (manifest.Repository, manifest.Digest);
        var (since, hasFailed) = shortages[key] = earlier.GetValueOrDefault(key, (cluster.Time.GetTimestamp(), false));
        var wait = (hasFailed ? ImageCopies.Turn : delay) - cluster.Time.GetElapsedTime(since);
        if (wait > TimeSpan.Zero) return wait;
        using var hold = blobs.Hold(manifest.Content.Select(part => part.Digest));
        foreach (var part in manifest.Content) await content.FetchAsync(manifest.Repository, part, cancel).ConfigureAwait(false);
        await records.SetHoldingAsync(manifest, holds: true, cancel).ConfigureAwait(false);
        Note(NoteLevel.Information, "ImageCopied", manifest, $"it had fewer than {ImageCopies.Wanted} copies, so this node keeps one");
        return null;
    }

    async Task<TimeSpan?> KeepAsync(PushedManifest manifest, ImageCopies copies, CancellationToken cancel)
    {
        if (!content.HasAll(manifest))
        {
            // Until the blobs are back, others must not count on this copy.
            await records.SetHoldingAsync(manifest, holds: false, cancel).ConfigureAwait(false);
            Note(NoteLevel.Warning, "ImageCopyLost", manifest, "this node's copy is incomplete");
        }
        else if (copies.Replacing(cluster.Node) is { Count: > 0 } others)
        {
            foreach (var other in others)
                await (await second.AskToHoldAsync(other, manifest, [], cancel).ConfigureAwait(false)).DisposeAsync().ConfigureAwait(false);
            await records.SetHoldingAsync(manifest, holds: false, cancel).ConfigureAwait(false);
        }
        return null;
    }

    void Note(NoteLevel level, string reason, PushedManifest manifest, string message) =>
        note(new NodeNote(level, reason, $"{manifest.Repository}@{manifest.Digest}", message));
}
