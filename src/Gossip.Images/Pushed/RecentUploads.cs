using Gossip.Images.Formats;
using Gossip.Images.Storage;

namespace Gossip.Images.Pushed;

/// <summary>The blobs that were uploaded to this node and wait for their manifest. They are kept from collection meanwhile.</summary>
sealed class RecentUploads(BlobStore blobs, TimeProvider time)
{
    static readonly TimeSpan Lifetime = TimeSpan.FromHours(1);

    readonly Dictionary<(string Repository, Digest Blob), int> counts = [];

    public void Add(string repository, Digest blob) => _ = KeepAsync((repository, blob));

    public bool Has(string repository, Digest blob)
    {
        lock (counts) return counts.ContainsKey((repository, blob));
    }

    async Task KeepAsync((string Repository, Digest Blob) upload)
    {
        using var hold = blobs.Hold(upload.Blob);
        lock (counts) counts[upload] = counts.GetValueOrDefault(upload) + 1;
        await Task.Delay(Lifetime, time).ConfigureAwait(false);
        lock (counts)
            if (--counts[upload] == 0) counts.Remove(upload);
    }
}
