using System.Collections.Immutable;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Claims;

namespace Gossip.Core.Volumes;

/// <summary>The response is <see cref="ReplicatedVolumeList"/>.</summary>
/// <param name="Present">The claims for which this node has daemons.</param>
sealed record ListReplicatedVolumes(ImmutableArray<Uid> Present) : DisklessRequest;

/// <param name="Waiting">This node's local volumes whose claims were changed to a replicated class.</param>
/// <param name="Deleted">Those of the present ones that are known to be deleted.</param>
sealed record ReplicatedVolumeList(
    ImmutableArray<LocalVolume> Volumes, ImmutableArray<LocalVolume> Waiting, ImmutableArray<Uid> Deleted) : Reply;

/// <summary>Makes a waiting volume replicated, or records why it cannot be. The response is <see cref="VolumeNoted"/>.</summary>
sealed record ReplicateVolume(Uid Claim, string? Obstacle) : Request;

sealed record VolumeNoted : Reply;

/// <summary>A request for the controller of one volume. It is rejected if the claim is unknown or not replicated.</summary>
abstract record VolumeRequest(Uid Claim) : DisklessRequest;

/// <summary>
/// What the machine observes, after it has performed the last orders. The response is <see cref="VolumeOrders"/>, and comes when there
/// is something to do or it is time to look again.
/// </summary>
/// <param name="Error">Why the last order failed; null if none did.</param>
sealed record ReportCopy(Uid Claim, CopyStatus Copy, string? Error) : VolumeRequest(Claim);

/// <param name="Tasks">To begin in the background. Each ends with a <see cref="ReportTask"/>.</param>
/// <param name="Sessions">Tasks of other sessions are cancelled.</param>
/// <param name="Command">To perform before the next report.</param>
sealed record VolumeOrders(ImmutableArray<SessionTask> Tasks, ImmutableArray<long> Sessions, VolumeCommand? Command) : Reply;

/// <summary>The response is <see cref="VolumeNoted"/>.</summary>
/// <param name="Response">Null for a catch-up, and after an error.</param>
sealed record ReportTask(Uid Claim, SessionTask Task, ReplicaResponse? Response, string? Error) : VolumeRequest(Claim);

/// <summary>
/// Makes the node the volume's replica, and then its owner. The wish lapses unless it is repeated, so an interrupted move leaves the
/// volume where it is. The response is <see cref="VolumeMoving"/>, or a rejection.
/// </summary>
sealed record MoveVolume(Uid Claim, string Node) : VolumeRequest(Claim);

sealed record VolumeMoving(bool IsDone, long Copied = 0, long Total = 0) : Reply;

/// <summary>Asks whether a machine that shuts down is done with the volume. The response is <see cref="VolumeReleased"/>.</summary>
sealed record CheckRelease(Uid Claim) : VolumeRequest(Claim);

sealed record VolumeReleased(bool IsReleased) : Reply;
