using Gossip.Core.Templates;

namespace Gossip.Formats;

/// <summary>An image that <c>docker build</c> or <c>podman build</c> makes.</summary>
/// <param name="Name">Of the service or container.</param>
/// <param name="Image">Its name and tag in the cluster.</param>
/// <param name="Context">An absolute path, or a URL.</param>
/// <param name="Options">Each is one argument, as <c>--name=value</c>.</param>
sealed record ImageBuild(string Name, string Image, string Context, IReadOnlyList<string> Options)
{
    public string? InlineDockerfile { get; init; }

    /// <summary>Build secrets, which must not show in the process list.</summary>
    public IReadOnlyDictionary<string, string> Environment { get; init; } = new Dictionary<string, string>();
}

/// <summary>
/// The images that a conversion needs built. A converter builds nothing: the files are converted once to find the builds, and again with
/// their digests.
/// </summary>
/// <param name="digests">By <see cref="ImageBuild.Image"/>.</param>
sealed class ImageBuilds(IReadOnlyDictionary<string, string>? digests = null)
{
    readonly List<ImageBuild> all = [];

    public IReadOnlyList<ImageBuild> All => all;

    /// <summary>The images that are built because they cannot be pulled, by the names that the files give them.</summary>
    public IReadOnlyCollection<string> Unpullable { get; init; } = [];

    /// <summary>The repository starts with the namespace, whose roles then apply. The tag keeps clear of the user's own pushes.</summary>
    public static string NameFor(string @namespace, string application, string part) =>
        $"{ImageName.ClusterRegistry}/{@namespace}/{(application == @namespace ? "" : $"{application}/")}{part}:build";

    /// <returns>What a pod calls it.</returns>
    public string Add(ImageBuild build)
    {
        if (all.All(other => other.Image != build.Image)) all.Add(build);
        return digests?.GetValueOrDefault(build.Image) is { } digest ? $"{build.Image}@{digest}" : build.Image;
    }
}
