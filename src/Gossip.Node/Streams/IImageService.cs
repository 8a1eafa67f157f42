using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.View;

namespace Gossip.Node.Streams;

/// <summary>A node's image store. The package Gossip.Images implements it, so that apps without images do not carry it.</summary>
interface IImageService : IImageSource, IDisposable
{
    /// <summary>Its background work, from when the event loop runs until the node stops.</summary>
    Task RunAsync(CancellationToken stop);

    /// <summary>Whether the name is one of the cluster's own registry.</summary>
    bool IsPushedName(string image, ClusterView view);

    /// <summary>Resolves the name as the pull policy says, and reads only the manifest and the configuration.</summary>
    /// <exception cref="ImageUnavailable">Says why there is no such image.</exception>
    Task<ImageDescription> DescribeAsync(ImageQuery query, CancellationToken cancel);

    /// <summary>Serves a session that another node began with <see cref="ClusterLink.Connect"/>.</summary>
    Task ServeAsync(Stream input, Stream output, CancellationToken cancel);
}

/// <summary>The settings of a node's image store, from which each start of the node makes one.</summary>
interface IImageSettings
{
    IImageService Create(RuntimeFacts facts, ClusterLink cluster);
}

/// <summary>What the image store or the volume service uses of its node. Nothing may be called before the event loop runs.</summary>
/// <param name="Node">The node's name.</param>
/// <param name="ChangesSince">Waits for a view later than a version, of <see cref="ViewScope.NoPods"/>.</param>
/// <param name="IsSynced">Whether the node's tables are as good as its peers'.</param>
/// <param name="Connect">Begins a session with the same service of another node. Throws <see cref="ConnectionLost"/>.</param>
sealed record ClusterLink(
    string Node, TimeProvider Time, Func<Request, CancellationToken, Task<Reply>> Ask,
    Func<ulong, CancellationToken, Task<ClusterView>> ChangesSince, Func<bool> IsSynced,
    Func<NodeAddress, CancellationToken, Task<PodSession>> Connect)
{
    /// <exception cref="OperationCanceledException">Also when the node has stopped.</exception>
    public Task<ClusterView> LookAsync(CancellationToken cancel) => LookAsync(Look.Around, cancel);

    /// <inheritdoc cref="LookAsync(CancellationToken)"/>
    public async Task<ClusterView> LookAsync(Look look, CancellationToken cancel) =>
        await Ask(look, cancel).ConfigureAwait(false) is Seen seen
            ? seen.View
            : throw new OperationCanceledException("the node has stopped");
}
