using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Images.Formats;
using Gossip.Images.Peers;
using Gossip.Images.Storage;

namespace Gossip.Images.Pushed;

/// <summary>Brings the blobs of pushed images to this node.</summary>
/// <param name="makeRoom">Frees so many bytes of the disk, or throws an <see cref="IOException"/>.</param>
sealed class PushedBlobs(
    BlobStore blobs, CatalogStore records, BlobFetcher fetcher, BlobCopier copier, Func<long, CancellationToken, Task> makeRoom)
{
    public bool HasAll(PushedManifest manifest) => manifest.Content.All(part => blobs.SizeOf(part.Digest) is not null);

    public async Task FetchAsync(string repository, Descriptor blob, CancellationToken cancel)
    {
        if (blobs.SizeOf(blob.Digest) is not null) return;
        await makeRoom(blob.Size, cancel).ConfigureAwait(false);
        var request = new BlobRequest(ImageName.ClusterRegistry, blob.Digest, blob.Size);
        await fetcher.FetchAsync(request, () => FromHoldersAsync(repository, request, null, cancel), null, cancel).ConfigureAwait(false);
    }

    /// <summary>Copies from a node that has just been sent the blob, and is not listed for it yet.</summary>
    public async Task FetchAsync(IEnumerable<NodeView> sender, Descriptor blob, CancellationToken cancel)
    {
        if (blobs.SizeOf(blob.Digest) is not null) return;
        await makeRoom(blob.Size, cancel).ConfigureAwait(false);
        var request = new BlobRequest(ImageName.ClusterRegistry, blob.Digest, blob.Size);
        await fetcher.FetchInZoneAsync(request, FromSenderAsync, null, cancel).ConfigureAwait(false);

        async Task FromSenderAsync()
        {
            if (await copier.TryCopyAsync(sender, request, null, cancel).ConfigureAwait(false) is { } error)
                throw new PushException(PushError.Unavailable, $"cannot copy {blob.Digest}: {error}");
        }
    }

    public async Task FromHoldersAsync(string repository, BlobRequest blob, Action<long>? progress, CancellationToken cancel)
    {
        var sources = (await records.LookAsync(cancel).ConfigureAwait(false)).SourcesOf(repository, blob.Digest);
        if (await copier.TryCopyAsync(sources, blob, progress, cancel).ConfigureAwait(false) is { } error)
            throw new PushException(PushError.Unavailable,
                $"no reachable node has blob {blob.Digest.Short}. Start a node that holds {repository}, or push it again ({error})");
    }
}
