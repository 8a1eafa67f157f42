using System.Collections.Immutable;
using Gossip.Core.Primitives;

namespace Gossip.Core.Ports;

/// <summary>Makes another node the owner of this node's volumes. The response is <see cref="ClaimsWritten"/>, or nothing changed.</summary>
/// <param name="Claims">Each with the epoch in which its files were copied.</param>
sealed record TransferClaims(ImmutableArray<(Uid Claim, uint Epoch)> Claims, string Node) : Request;

/// <summary>Records that this node owns the volume and has its files. The response is <see cref="ClaimsWritten"/>.</summary>
sealed record ConfirmClaim(Uid Claim) : Request;

/// <summary>Binds a claim that no pod has had to this node. The response is <see cref="ClaimsWritten"/>.</summary>
sealed record BindClaim(Uid Claim) : Request;

/// <summary>The change is on this node's disk.</summary>
sealed record ClaimsWritten : Reply;
