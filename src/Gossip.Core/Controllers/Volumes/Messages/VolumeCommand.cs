using Gossip.Core.Primitives;

namespace Gossip.Core.Volumes;

/// <summary>Something that a machine does to its copy of a volume, one at a time.</summary>
abstract record VolumeCommand;

/// <inheritdoc cref="VolumeAction.Create"/>
sealed record CreateImage(long Size) : VolumeCommand;

sealed record StoreVersion(long Version) : VolumeCommand;

sealed record SyncImage : VolumeCommand;

sealed record RemoveImage : VolumeCommand;

/// <summary>Mounts the image without a replica. It is checked first if it is marked as having errors.</summary>
/// <param name="Size">To grow it to; 0 to leave it.</param>
/// <param name="Checks">Check it even without that mark.</param>
sealed record MountAlone(long Size, bool Checks) : VolumeCommand;

sealed record MountWith(ReplicaEndpoint Replica) : VolumeCommand;

/// <inheritdoc cref="VolumeAction.Unmount"/>
sealed record UnmountImage : VolumeCommand;

/// <summary>Returns at once, because freezing needs the replica, and the controller must stay free to drop that.</summary>
sealed record BeginFreeze : VolumeCommand;

sealed record EndFreeze : VolumeCommand;

/// <summary>Replaces the writer daemon. Writes wait meanwhile.</summary>
sealed record StartWriter(ReplicaEndpoint? Replica, ReplicaEndpoint? Successor) : VolumeCommand;

/// <inheritdoc cref="VolumeAction.StopWriter"/>
sealed record StopWriter : VolumeCommand;

/// <summary>Starts a replica daemon with a new key, in place of all other daemons of the volume.</summary>
/// <param name="Size">Give up the copy, and make its image so large; null to keep it.</param>
sealed record StartReplica(long Session, NodeAddress Address, long? Size) : VolumeCommand;

/// <inheritdoc cref="VolumeAction.StopServing"/>
sealed record StopReplica : VolumeCommand;

/// <summary>Work that involves another node. It runs in the background, so that the controller can drop a node that hangs.</summary>
abstract record SessionTask(string Node, long Session);

/// <summary>A call for a new daemon fails unless that can be reached, because writes stand still while a writer starts.</summary>
sealed record CallReplica(string Node, ReplicaRequest Request, TimeSpan Timeout) : SessionTask(Node, Request.Session);

/// <inheritdoc cref="VolumeAction.CatchUp"/>
sealed record CopyDifferences(string Node, long Session) : SessionTask(Node, Session);
