using Gossip.Core.Templates;
using Gossip.Images.Formats;
using Gossip.Images.Storage;

namespace Gossip.Images.Pushed;

/// <summary>The cluster's own registry, without HTTP and without access rules. The caller has checked the names. Thread-safe.</summary>
/// <remarks>Its errors are <see cref="PushException"/>s, and <see cref="IOException"/>s of this node's disk.</remarks>
sealed class PushedImages(BlobStore blobs, CatalogStore records, PushedBlobs content, SecondCopy second, TimeProvider time)
{
    public const string Registry = ImageName.ClusterRegistry;

    /// <summary>Every node has every record in memory.</summary>
    public const int MaxManifests = 10_000, MaxParts = 512;

    readonly RecentUploads uploads = new(blobs, time);

    public Task<ImageCatalog> CatalogAsync(CancellationToken cancel) => records.LookAsync(cancel);

    /// <summary>Sees a push or a deletion as soon as it has been acknowledged, through whichever node.</summary>
    public async Task<PushedManifest?> FindAsync(string repository, string tagOrDigest, CancellationToken cancel)
    {
        var digest = Digest.TryParse(tagOrDigest)
            ?? (await records.RefreshAsync(ImageRecords.TagName(repository, tagOrDigest), cancel).ConfigureAwait(false))
                .FindTag(repository, tagOrDigest)?.Digest;
        if (digest is not { } known) return null;
        var catalog = await records.RefreshAsync(ImageRecords.ManifestName(repository, known), cancel).ConfigureAwait(false);
        return catalog.Find(repository, known);
    }

    public async Task<Manifest> ReadManifestAsync(PushedManifest manifest, CancellationToken cancel)
    {
        using var hold = blobs.Hold(manifest.Digest);
        if (blobs.Read(manifest.Digest) is not { } bytes)
        {
            await content.FetchAsync(manifest.Repository, manifest.Descriptor, cancel).ConfigureAwait(false);
            bytes = blobs.Read(manifest.Digest) ?? throw new IOException($"{manifest.Digest} cannot be read back from the disk");
        }
        return Manifest.Parse(bytes, manifest.Digest.Algorithm);
    }

    /// <summary>The caller has stored the blob. It belongs to the repository for an hour, and for good once a manifest names it.</summary>
    public void AddUpload(string repository, Digest blob) => uploads.Add(repository, blob);

    /// <summary>Null unless the repository has the blob. A copy that was lost does not count, so that a push sends it again.</summary>
    public async Task<long?> SizeOfBlobAsync(string repository, Digest blob, CancellationToken cancel)
    {
        if (uploads.Has(repository, blob) && blobs.SizeOf(blob) is { } size) return size;
        var catalog = await records.LookAsync(cancel).ConfigureAwait(false);
        return catalog.Manifests(repository)
            .Where(manifest => manifest.Blobs.Any(part => part.Digest == blob))
            .FirstOrDefault(manifest => catalog.LiveCopies(manifest) > 0 || blobs.SizeOf(blob) is not null)
            ?.Blobs.First(part => part.Digest == blob).Size;
    }

    public async Task<bool> MountAsync(string repository, string from, Digest blob, CancellationToken cancel)
    {
        await using var stream = await OpenBlobAsync(from, blob, cancel).ConfigureAwait(false);
        if (stream is not null) AddUpload(repository, blob);
        return stream is not null;
    }

    /// <summary>Seekable. A node that does not have the blob copies it first.</summary>
    public async Task<Stream?> OpenBlobAsync(string repository, Digest blob, CancellationToken cancel)
    {
        using var hold = blobs.Hold(blob);
        if (await SizeOfBlobAsync(repository, blob, cancel).ConfigureAwait(false) is not { } size) return null;
        await content.FetchAsync(repository, new Descriptor("", blob, size), cancel).ConfigureAwait(false);
        return blobs.Open(blob);
    }

    /// <summary>Returns when two nodes hold the manifest, its blobs and the records; or this one, if it is the only one.</summary>
    public async Task PutManifestAsync(string repository, Manifest manifest, IEnumerable<string> tags, CancellationToken cancel)
    {
        var pushed = PushedManifest.Of(repository, manifest);
        using var hold = blobs.Hold(pushed.Content.Select(part => part.Digest));
        await CheckAsync(pushed, manifest, cancel).ConfigureAwait(false);
        await records.RecordOwnerAsync(repository, await records.LookAsync(cancel).ConfigureAwait(false), cancel).ConfigureAwait(false);
        await blobs.WriteAsync(manifest.Digest, manifest.Bytes, cancel).ConfigureAwait(false);
        foreach (var blob in pushed.Blobs) await content.FetchAsync(repository, blob, cancel).ConfigureAwait(false);
        string[] names = [.. tags];
        await second.StoreAsync(pushed, names, async holders =>
        {
            await records.AddAsync(pushed with { Holders = holders }, cancel).ConfigureAwait(false);
            foreach (var tag in names) await records.SetAsync(new PushedTag(repository, tag, pushed.Digest), cancel).ConfigureAwait(false);
        }, cancel).ConfigureAwait(false);
    }

    public Task<bool> DeleteTagAsync(string repository, string tag, CancellationToken cancel) =>
        records.DeleteAsync(ImageRecords.TagName(repository, tag), cancel);

    /// <summary>Its tags go with it.</summary>
    public async Task<bool> DeleteManifestAsync(string repository, Digest digest, CancellationToken cancel)
    {
        var catalog = await records.LookAsync(cancel).ConfigureAwait(false);
        foreach (var (tag, _) in catalog.Tags(repository).Where(tag => tag.Digest == digest))
            await DeleteTagAsync(repository, tag, cancel).ConfigureAwait(false);
        return await records.DeleteAsync(ImageRecords.ManifestName(repository, digest), cancel).ConfigureAwait(false);
    }

    /// <summary>Deletes a tag or a manifest, and then whatever was there only for it.</summary>
    public async Task RemoveAsync(string repository, string tagOrDigest, CancellationToken cancel)
    {
        var manifest = await FindAsync(repository, tagOrDigest, cancel).ConfigureAwait(false)
            ?? throw new PushException(PushError.ManifestUnknown, $"the repository {repository} has no image {tagOrDigest}");
        if (Digest.TryParse(tagOrDigest) is null)
        {
            await DeleteTagAsync(repository, tagOrDigest, cancel).ConfigureAwait(false);
            await RemoveUnusedAsync(repository, manifest.Digest, cancel).ConfigureAwait(false);
        }
        else await RemoveAsync(manifest, cancel).ConfigureAwait(false);
    }

    async Task RemoveAsync(PushedManifest manifest, CancellationToken cancel)
    {
        await DeleteManifestAsync(manifest.Repository, manifest.Digest, cancel).ConfigureAwait(false);
        var referrers = (await records.LookAsync(cancel).ConfigureAwait(false)).Manifests(manifest.Repository)
            .Where(other => other.Subject == manifest.Digest).Select(other => other.Digest);
        foreach (var dependent in manifest.Children.Concat(referrers))
            await RemoveUnusedAsync(manifest.Repository, dependent, cancel).ConfigureAwait(false);
    }

    async Task RemoveUnusedAsync(string repository, Digest digest, CancellationToken cancel)
    {
        var catalog = await records.LookAsync(cancel).ConfigureAwait(false);
        if (catalog.Find(repository, digest) is { } manifest && !catalog.Tags(repository).Any(tag => tag.Digest == digest)
            && !catalog.Manifests(repository).Any(index => index.Children.Contains(digest)))
            await RemoveAsync(manifest, cancel).ConfigureAwait(false);
    }

    async Task CheckAsync(PushedManifest pushed, Manifest manifest, CancellationToken cancel)
    {
        var repository = pushed.Repository;
        if (pushed.Blobs.Length + pushed.Children.Length > MaxParts)
            throw new PushException(PushError.ManifestInvalid, $"a manifest may name at most {MaxParts} blobs or manifests");
        var catalog = await records.LookAsync(cancel).ConfigureAwait(false);
        if (catalog.Find(repository, pushed.Digest) is null && catalog.All.Count() >= MaxManifests)
            throw new PushException(
                PushError.TooMany, $"the cluster has its maximum of {MaxManifests} manifests. Remove some with: gossip image remove IMAGE");
        foreach (var blob in manifest.Blobs.Where(blob => blob.Urls.IsEmpty))
            CheckSize(blob, await SizeOfBlobAsync(repository, blob.Digest, cancel).ConfigureAwait(false));
        foreach (var child in manifest.Manifests)
            CheckSize(child, (await FindAsync(repository, child.Digest.ToString(), cancel).ConfigureAwait(false))?.Descriptor.Size);

        void CheckSize(Descriptor part, long? size)
        {
            if (size is null)
                throw new PushException(PushError.BlobUnknown, $"the repository {repository} does not have {part.Digest}: push it first");
            if (size != part.Size)
                throw new PushException(PushError.ManifestInvalid, $"{part.Digest} has {size} bytes, and the manifest says {part.Size}");
        }
    }
}
