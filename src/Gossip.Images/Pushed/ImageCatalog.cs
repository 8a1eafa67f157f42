using System.Runtime.CompilerServices;
using Gossip.Core.Images;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Images.Formats;

namespace Gossip.Images.Pushed;

/// <summary>The pushed images, as one view has them. Immutable, and free to make: it reads only what is asked for.</summary>
sealed class ImageCatalog(ClusterView view)
{
    /// <summary>Views share the objects that did not change, so each is parsed once.</summary>
    static readonly ConditionalWeakTable<ObjectView, PushedManifest?> Parsed = [];

    public ClusterView View => view;

    /// <summary>The blobs that this node must not delete: its own copies, and whatever it has of an image that lacks copies.</summary>
    public IReadOnlySet<Digest> Kept => field ??= Records
        .Where(manifest => manifest.Holders.Any(node => NodeId.Of(node) == view.Self) || LiveCopies(manifest) < ImageCopies.Wanted)
        .SelectMany(manifest => manifest.Content).Select(part => part.Digest).ToHashSet();

    /// <summary>Two partitions that got the same push each have a record of it, and both are here.</summary>
    public IEnumerable<PushedManifest> Records => view.ObjectIndex.OfKind(ImageKinds.Manifest).Select(Read).OfType<PushedManifest>();

    public IEnumerable<PushedManifest> All =>
        view.ObjectIndex.OfKind(ImageKinds.Manifest).Where(stored => !stored.NameConflict).Select(Read).OfType<PushedManifest>();

    /// <summary>In ordinal order.</summary>
    public IEnumerable<string> Repositories => All.Select(manifest => manifest.Repository).Distinct().Order(StringComparer.Ordinal);

    public IEnumerable<PushedManifest> Manifests(string repository) => All.Where(manifest => manifest.Repository == repository);

    /// <summary>Of all repositories, and also those whose manifest is gone.</summary>
    public IEnumerable<PushedTag> AllTags =>
        view.ObjectIndex.OfKind(ImageKinds.Tag).Where(stored => !stored.NameConflict).Select(ImageRecords.ReadTag).OfType<PushedTag>();

    /// <summary>In ordinal order.</summary>
    public IEnumerable<(string Tag, Digest Digest)> Tags(string repository) =>
        AllTags.Where(tag => tag.Repository == repository && Find(repository, tag.Digest) is not null)
            .OrderBy(tag => tag.Tag, StringComparer.Ordinal).Select(tag => (tag.Tag, tag.Digest));

    public PushedManifest? Find(string repository, Digest digest) =>
        view.ObjectIndex.Find(ImageRecords.ManifestName(repository, digest)) is { } stored ? Read(stored) : null;

    public PushedTag? FindTag(string repository, string tag) =>
        ImageRecords.ReadTag(view.ObjectIndex.Find(ImageRecords.TagName(repository, tag)));

    public ImageCopies CopiesOf(PushedManifest manifest) => new(view.Nodes, manifest.Repository, manifest.Holders);

    public int LiveCopies(PushedManifest manifest) => CopiesOf(manifest).Live.Count();

    /// <summary>The nodes to ask for a blob: the holders of the images that have it, then some that may have cached it.</summary>
    public IEnumerable<NodeView> SourcesOf(string repository, Digest blob)
    {
        const int MaxUnlisted = 16;
        return HoldersOf(blob).Concat(ImageNodes.Ranked(view.Nodes, repository).Take(MaxUnlisted));
    }

    /// <summary>The live holders of the images that have the blob, each once.</summary>
    public IEnumerable<NodeView> HoldersOf(Digest blob) => Records.Where(manifest => manifest.Content.Any(part => part.Digest == blob))
        .SelectMany(manifest => CopiesOf(manifest).Live).DistinctBy(node => node.Member.Name);

    static PushedManifest? Read(ObjectView stored) => Parsed.GetValue(stored, ImageRecords.ReadManifest);
}
