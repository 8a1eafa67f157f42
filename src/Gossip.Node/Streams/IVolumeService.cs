namespace Gossip.Node.Streams;

/// <summary>Moves, backs up and replicates a node's volumes. Only the executable has one.</summary>
interface IVolumeService
{
    /// <summary>The machine has what replicated volumes need.</summary>
    bool CanReplicate { get; }

    /// <summary>Its background work, from when the event loop runs until the node stops.</summary>
    Task RunAsync(CancellationToken stop);

    /// <summary>Once the machine's shutdown is announced: returns when no replicated volume needs this node any more.</summary>
    Task WaitUntilReleasedAsync(CancellationToken cancel);

    /// <summary>Serves a session that another node began with <see cref="ClusterLink.Connect"/>.</summary>
    Task ServeAsync(Stream input, Stream output, CancellationToken cancel);
}
