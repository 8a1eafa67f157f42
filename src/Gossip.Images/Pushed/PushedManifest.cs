using System.Collections.Immutable;
using Gossip.Images.Formats;

namespace Gossip.Images.Pushed;

/// <summary>What every node knows of a manifest that was pushed to a repository.</summary>
/// <param name="Blobs">Its configuration and layers, without their media types.</param>
/// <param name="Children">The manifests of an index.</param>
/// <param name="Holders">The nodes that keep the manifest and its blobs.</param>
sealed record PushedManifest(
    string Repository, Descriptor Descriptor, ImmutableArray<Descriptor> Blobs, ImmutableArray<Digest> Children, Digest? Subject,
    ImmutableArray<string> Holders, DateTimeOffset PushedAt)
{
    public Digest Digest => Descriptor.Digest;

    /// <summary>What a holder stores: the manifest itself comes first.</summary>
    public IEnumerable<Descriptor> Content => Blobs.Prepend(Descriptor);

    /// <summary>A layer that is to be fetched from elsewhere is not pushed.</summary>
    public static PushedManifest Of(string repository, Manifest manifest) => new(
        repository, manifest.Descriptor, [.. manifest.Blobs.Where(blob => blob.Urls.IsEmpty).DistinctBy(blob => blob.Digest)],
        [.. manifest.Manifests.Select(child => child.Digest).Distinct()], manifest.Subject?.Digest, [], default);
}
