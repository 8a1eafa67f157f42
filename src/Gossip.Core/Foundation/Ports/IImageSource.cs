using System.Collections.Immutable;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Core.Ports;

/// <summary>Where a node's runtimes get images: from its own store, from other nodes, or from a registry. Thread-safe.</summary>
interface IImageSource
{
    /// <summary>Pulls the image as the pull policy says, and unpacks it. The layers stay until the pod is released.</summary>
    /// <exception cref="ImageUnavailable">The reason is the one that the container waits with.</exception>
    Task<UnpackedImage> UnpackAsync(ImageRequest request, CancellationToken cancel);

    /// <summary>The pod's containers are gone, so its images may be removed.</summary>
    void Release(PodRun pod);

    /// <summary>After adoption: pods that used images before the restart, and are not among these, are gone.</summary>
    void ReleaseAllBut(IEnumerable<PodRun> pods);

    /// <summary>A claim has its copy of these files now, so the cluster need not keep them. A failure is only logged.</summary>
    Task DiscardSeedAsync(PodLaunch launch, string image, CancellationToken cancel) => Task.CompletedTask;

    /// <summary>The images that are unpacked here, for scheduling.</summary>
    ImmutableArray<HeldImage> List();

    /// <summary>The images that pods on this node need to wake. They must not be collected.</summary>
    /// <returns>Null for a moment after the node's start, when it could be any.</returns>
    ImmutableArray<SleepingImage>? OfSleepers() => [];

    // For container engines, which have stores of their own and pull by themselves.

    /// <summary>Null unless the name is that of an image which is pushed to the cluster.</summary>
    /// <exception cref="ImageUnavailable">It is such a name, and there is no such image.</exception>
    Task<ImageExport?> FindPushedAsync(ImageRequest request, CancellationToken cancel);

    /// <summary>The digest that the other pods of the template run; null if this one is free to choose.</summary>
    Task<string?> FindPinAsync(ImageRequest request, CancellationToken cancel);

    /// <summary>Proposes a digest for all pods of the template, and returns the one that counts.</summary>
    /// <param name="digests">As the engine lists them. Podman does not say which is an index, and which its entry.</param>
    Task<string> PinAsync(ImageRequest request, IReadOnlyList<string> digests, CancellationToken cancel);
}

/// <summary>A pushed image, on its way to a container engine.</summary>
/// <param name="Name">What the archive calls it: a tag that is made from the digest, so it never moves.</param>
/// <param name="Load">
/// Fetches the image, and calls the function with an archive as <c>docker save</c> writes it. Throws <see cref="ImageUnavailable"/>.
/// </param>
sealed record ImageExport(string Name, Func<Func<Stream, Task>, CancellationToken, Task> Load);

/// <summary>The image of one container.</summary>
/// <param name="Progress">Takes the reason (<c>Pulling</c>, <c>Pulled</c>) and the message of an event.</param>
sealed record ImageRequest(
    PodLaunch Launch, ContainerSpec Container, ImmutableArray<RegistryCredential> Credentials, Action<string, string> Progress)
{
    /// <summary>The pod ran this image before it slept. It needs neither the registry nor a credential to run the same digest.</summary>
    public bool IsWake { get; init; }
}

/// <param name="Digest">Null if it is not pinned.</param>
readonly record struct SleepingImage(string Name, string? Digest);

/// <summary>An image that is ready to be stacked by overlayfs.</summary>
/// <param name="Id">The repository with the digest, as in a container's <c>imageID</c>.</param>
/// <param name="LayerDirectory">Holds all layers of this node.</param>
/// <param name="Layers">Short names of directories in it, lowest first. One may occur twice, and there may be none.</param>
sealed record UnpackedImage(string Id, string LayerDirectory, ImmutableArray<string> Layers, ImageSettings Settings);

/// <summary>What an image's configuration says about running it. What it does not set is empty.</summary>
/// <param name="Environment">Each as <c>NAME=value</c>.</param>
/// <param name="Volumes">Paths that the image declares as volumes.</param>
sealed record ImageSettings(
    string User, ImmutableArray<string> Entrypoint, ImmutableArray<string> Command, ImmutableArray<string> Environment,
    string WorkingDirectory, string StopSignal, ImmutableArray<string> Volumes)
{
    /// <inheritdoc cref="ImageDescription.Ports"/>
    public ImmutableArray<string> Ports { get; init; } = [];

    public ImageHealthCheck? HealthCheck { get; init; }
}

/// <summary>An image cannot be had now.</summary>
sealed class ImageUnavailable(string reason, string message, Exception? cause = null) : Exception(message, cause)
{
    public const string PullFailed = "ErrImagePull", NeverPulled = "ErrImageNeverPull", InvalidName = "InvalidImageName";

    public string Reason => reason;
}
