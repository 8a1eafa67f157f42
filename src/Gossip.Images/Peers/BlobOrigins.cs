using Gossip.Core.Templates;
using Gossip.Images.Cache;
using Gossip.Images.Storage;

namespace Gossip.Images.Peers;

/// <summary>Knows which registries this node's blobs came from: see <see cref="BlobRequest.Registry"/>. Thread-safe.</summary>
sealed class BlobOrigins(BlobStore blobs, ImageCache cache)
{
    /// <summary>The cache knows a blob only once its whole image is here. Forgetting one before that costs a download.</summary>
    const int MaxRecent = 4096;

    readonly HashSet<string> recent = new(StringComparer.Ordinal);
    readonly Queue<string> order = [];

    /// <summary>A push has to upload every blob that it names, so for a pushed image any copy will do.</summary>
    public bool Has(BlobRequest blob) => blobs.SizeOf(blob.Digest) is not null
        && (blob.Registry == ImageName.ClusterRegistry || IsRecent(blob) || cache.Has(blob.Registry, blob.Digest));

    public void Add(BlobRequest blob)
    {
        lock (recent)
        {
            if (recent.Add(blob.Key)) order.Enqueue(blob.Key);
            if (order.Count > MaxRecent) recent.Remove(order.Dequeue());
        }
    }

    bool IsRecent(BlobRequest blob)
    {
        lock (recent) return recent.Contains(blob.Key);
    }
}
