using Gossip.Core.Primitives;
using Gossip.Core.Replication;

namespace Gossip.Core.Tables.Claims;

/// <summary>The volume of a bound claim, in the data directory of a node.</summary>
/// <param name="Node">The name of its owner.</param>
/// <param name="Path">See <see cref="LocalClaims.PathOf(CatalogObject)"/>.</param>
/// <param name="Size">What the claim requests, in bytes.</param>
/// <param name="Epoch">Of its <see cref="ClaimOwner"/>; 0 without one.</param>
sealed record LocalVolume(ObjectName Claim, Uid Uid, string Node, string Path, long Size, FilesState State, uint Epoch, bool IsReplicated)
{
    /// <summary>Null until its owner has reported.</summary>
    public ReplicaStatus? Replica { get; init; }

    /// <summary>A restore has yet to give it its files.</summary>
    public bool AwaitsRestore { get; init; }

    /// <summary>It is new and replicated, and its restore has not made its image yet.</summary>
    public bool LacksFirstCopy => IsReplicated && AwaitsRestore && State == FilesState.New && Replica is null;

    /// <summary>Null for an unbound claim, for one with a PersistentVolume, and for other objects.</summary>
    public static LocalVolume? Of(CatalogObject claim) => ClaimBinding.Of(claim) is { } binding && VolumeBinding.Of(claim) is null
        ? new LocalVolume(
            claim.Name, claim.Uid, binding.Node, LocalClaims.PathOf(claim), ClaimTerms.Read(claim.Json).Storage, ClaimFiles.StateOf(claim),
            ClaimOwner.Of(claim.Row)?.Epoch ?? 0, binding.IsReplicated)
        {
            Replica = ReplicaStatus.Of(claim.Row, NodeId.Of(binding.Node)),
            AwaitsRestore = ClaimRestore.IsUnfinished(claim.Json(Fields.Annotations)),
        }
        : null;
}
