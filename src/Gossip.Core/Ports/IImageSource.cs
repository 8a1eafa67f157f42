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

    /// <summary>The images that are unpacked here, for scheduling.</summary>
    ImmutableArray<HeldImage> List();
}

/// <summary>The image of one container.</summary>
/// <param name="Progress">Takes the reason (<c>Pulling</c>, <c>Pulled</c>) and the message of an event.</param>
sealed record ImageRequest(
    PodLaunch Launch, ContainerSpec Container, ImmutableArray<RegistryCredential> Credentials, Action<string, string> Progress);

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
    string WorkingDirectory, string StopSignal, ImmutableArray<string> Volumes);

/// <summary>An image cannot be had now.</summary>
sealed class ImageUnavailable(string reason, string message, Exception? cause = null) : Exception(message, cause)
{
    public const string PullFailed = "ErrImagePull", NeverPulled = "ErrImageNeverPull", InvalidName = "InvalidImageName";

    public string Reason => reason;
}
