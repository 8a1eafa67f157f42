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

/// <summary>
/// Publishes the state of this node's copy. The response is <see cref="VolumePlan"/>, or a rejection for an unknown claim.
/// </summary>
/// <param name="IsUsable">Pods may start on it.</param>
/// <param name="Problem">The last error; empty for none.</param>
sealed record PlanVolume(Uid Claim, VolumeRecord? Record, bool IsUsable, string Problem) : DisklessRequest
{
    /// <summary>Nodes that have just failed as replicas.</summary>
    public ImmutableArray<string> Avoid { get; init; } = [];

    /// <summary>Where an operator wants the volume; empty for no wish.</summary>
    public string MoveTo { get; init; } = "";
}

/// <param name="Gossiped">This node's copy of the record. If it differs from the known one, read the register.</param>
sealed record VolumePlan(LocalVolume Volume, VolumeGoals Goals, VolumeRecord? Gossiped) : Reply;

/// <summary>The response is <see cref="VolumeRecordRead"/>. After a rejection, the swap may still take effect.</summary>
/// <param name="Next">Null to only read.</param>
sealed record SwapVolumeRecord(Uid Claim, VolumeRecord? Expected, VolumeRecord? Next) : DisklessRequest;

sealed record VolumeRecordRead(VolumeRecord? Record) : Reply;
