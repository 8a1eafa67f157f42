using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Core.Volumes;

/// <summary>The names are on the wire.</summary>
enum ReplicaOperation
{
    Check,

    /// <inheritdoc cref="VolumeAction.Serve"/>
    Serve,

    /// <inheritdoc cref="VolumeAction.Resume"/>
    Resume,

    /// <inheritdoc cref="VolumeAction.Confirm"/>
    Confirm,

    /// <summary>From an operator: become the owner, although this copy may lack writes.</summary>
    Promote,
}

/// <summary>What one node asks of another about its copy. The response is <see cref="ReplicaResponse"/>, or a rejection.</summary>
sealed record ReplicaRequest(Uid Claim, ReplicaOperation Operation, long Session = CopyStatus.None) : VolumeRequest(Claim)
{
    /// <summary>Of the owner's image, for <see cref="ReplicaOperation.Serve"/>.</summary>
    public long Size { get; init; }

    /// <summary>For <see cref="ReplicaOperation.Confirm"/>.</summary>
    public long Version { get; init; }

    /// <summary>Where the owner can reach a new daemon; null for the node's own address. It is not on the wire.</summary>
    public NodeAddress? ListenAt { get; init; }
}

/// <param name="IsServing">The daemon of the request's session runs.</param>
sealed record ReplicaResponse(bool IsServing) : Reply
{
    public bool IsMounted { get; init; }

    /// <inheritdoc cref="CopyStatus.IsClean"/>
    public bool IsClean { get; init; }

    /// <summary>Of its disk.</summary>
    public long? FreeSpace { get; init; }

    /// <summary>For <see cref="ReplicaOperation.Serve"/> and <see cref="ReplicaOperation.Resume"/>.</summary>
    public ReplicaEndpoint? Endpoint { get; init; }
}
