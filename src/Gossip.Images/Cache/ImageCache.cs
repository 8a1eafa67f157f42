using System.Text;
using Gossip.Core.Primitives;
using Gossip.Images.Formats;
using Gossip.Node.Store;

namespace Gossip.Images.Cache;

/// <summary>The images that were pulled to this node, and the pods that use them. Thread-safe.</summary>
/// <remarks>
/// An image is a file, whose time is that of its last use. A use is an empty file. It is not synced, which would slow each pod's start:
/// it must outlast the node's process, but no container outlasts a power cut.
/// </remarks>
sealed class ImageCache
{
    readonly string records, useFiles;
    readonly TimeProvider time;
    readonly Lock gate = new();
    readonly Dictionary<string, (CachedImage Image, DateTimeOffset LastUsed)> images = [];
    readonly HashSet<(string Pod, string Image)> uses = [];

    public ImageCache(string root, TimeProvider time)
    {
        (records, useFiles, this.time) = (Path.Combine(root, "pulled"), Path.Combine(root, "uses"), time);
        foreach (var file in Files(records))
            if (CachedImage.Parse(File.ReadAllBytes(file.FullName)) is { } image && image.Key == file.Name)
                images[file.Name] = (image, file.LastWriteTimeUtc);
            else file.Delete();
        foreach (var file in Files(useFiles))
            if (file.Name.Split('.') is [var pod, var image]) uses.Add((pod, image));
    }

    /// <summary>Whether a pod uses an image whose record is lost. Then nobody knows which layers it needs.</summary>
    public bool HasUnknownUse
    {
        get
        {
            lock (gate) return uses.Any(use => !images.ContainsKey(use.Image));
        }
    }

    public CachedImage? Find(string registry, string repository, string tagOrDigest)
    {
        var named = All().Where(image => image.Registry == registry && image.Repository == repository).ToList();
        return Digest.TryParse(tagOrDigest) is { } digest
            ? named.Find(image => image.Digest == digest) ?? named.Find(image => image.Manifest == digest)
            : named.Find(image => image.Tags.Contains(tagOrDigest));
    }

    public bool Has(string registry, Digest blob) => All().Any(image => image.Registry == registry && image.Blobs.Contains(blob));

    public IReadOnlyList<CachedImage> All()
    {
        lock (gate) return [.. images.Values.Select(entry => entry.Image)];
    }

    /// <summary>Least recently used first.</summary>
    public IReadOnlyList<CachedImage> Unused()
    {
        lock (gate)
        {
            var used = uses.Select(use => use.Image).ToHashSet();
            return [.. from pair in images where !used.Contains(pair.Key) orderby pair.Value.LastUsed select pair.Value.Image];
        }
    }

    /// <summary>Merges tags and access with those that are known. A tag moves here from the image that had it.</summary>
    public void Add(CachedImage image)
    {
        lock (gate)
        {
            var key = image.Key;
            // The old tag goes first: after a crash in between, it is resolved again.
            foreach (var (otherKey, (other, lastUsed)) in images.ToList())
                if (otherKey != key && (other.Registry, other.Repository) == (image.Registry, image.Repository)
                    && other.Tags.Any(image.Tags.Contains))
                    Save(other with { Tags = other.Tags.RemoveRange(image.Tags) }, lastUsed);
            if (images.GetValueOrDefault(key).Image is { } known)
            {
                image = image with { Tags = [.. known.Tags.Union(image.Tags)], Access = [.. known.Access.Union(image.Access)] };
                if (image.ToJson() == known.ToJson()) return;
            }
            Save(image, time.GetUtcNow());
        }
    }

    /// <summary>Keeps the image until the pod is released, also across a restart.</summary>
    public void Use(PodRun pod, CachedImage image)
    {
        lock (gate)
        {
            var use = (Pod: pod.Uid, Image: image.Key);
            if (!images.ContainsKey(use.Image)) Add(image); // it was collected after the caller had found it
            if (uses.Contains(use)) return;
            OwnerOnly.CreateFolder(useFiles);
            OwnerOnly.Write(PathOf(use), []);
            uses.Add(use);
            Touch(use.Image);
        }
    }

    public void Release(PodRun pod)
    {
        var uid = pod.Uid;
        ReleaseWhere(user => user == uid);
    }

    public void ReleaseAllBut(IEnumerable<PodRun> pods)
    {
        var kept = pods.Select(pod => pod.Uid).ToHashSet();
        ReleaseWhere(user => !kept.Contains(user));
    }

    /// <summary>Forgets an image unless a pod uses it. Its blobs and layers are the caller's to delete.</summary>
    public bool TryRemove(CachedImage image)
    {
        lock (gate)
        {
            var key = image.Key;
            if (uses.Any(use => use.Image == key)) return false;
            Durable.Remove(Path.Combine(records, key));
            return images.Remove(key);
        }
    }

    void ReleaseWhere(Func<string, bool> isGone)
    {
        lock (gate)
            foreach (var use in uses.Where(use => isGone(use.Pod)).ToList())
            {
                uses.Remove(use);
                try
                {
                    File.Delete(PathOf(use));
                    Touch(use.Image);
                }
                catch (Exception error) when (error is IOException or UnauthorizedAccessException)
                {
                    // A failing disk must not keep a pod from ending. The next start releases it again.
                }
            }
    }

    void Touch(string key)
    {
        if (!images.TryGetValue(key, out var entry)) return;
        images[key] = entry = (entry.Image, time.GetUtcNow());
        File.SetLastWriteTimeUtc(Path.Combine(records, key), entry.LastUsed.UtcDateTime);
    }

    void Save(CachedImage image, DateTimeOffset lastUsed)
    {
        var path = Path.Combine(records, image.Key);
        OwnerOnly.CreateFolder(records);
        Durable.Replace(path, Encoding.UTF8.GetBytes(image.ToJson()), []);
        images[image.Key] = (image, lastUsed);
        File.SetLastWriteTimeUtc(path, lastUsed.UtcDateTime);
    }

    string PathOf((string Pod, string Image) use) => Path.Combine(useFiles, $"{use.Pod}.{use.Image}");

    static FileInfo[] Files(string directory) => new DirectoryInfo(directory) is { Exists: true } found ? found.GetFiles() : [];
}
