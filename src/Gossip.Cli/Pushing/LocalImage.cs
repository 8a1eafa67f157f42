using Gossip.Images.Formats;

namespace Gossip.Cli.Pushing;

/// <summary>An image of an archive, with everything that a push sends.</summary>
/// <param name="Names">As the archive has them, such as <c>docker.io/library/web:1</c>.</param>
/// <param name="Manifests">Each after those that it lists, so the image's own is last.</param>
sealed record LocalImage(IReadOnlyList<string> Names, IReadOnlyList<Manifest> Manifests, IReadOnlyDictionary<Digest, FilePart> Blobs)
{
    /// <summary>An OCI layout may give an image a tag, and no repository.</summary>
    public IReadOnlyList<string> Tags { get; init; } = [];

    public Manifest Root => Manifests[^1];

    public long Size => Blobs.Values.Sum(blob => blob.Length);
}
