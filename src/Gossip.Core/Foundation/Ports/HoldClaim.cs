using Gossip.Core.Primitives;

namespace Gossip.Core.Ports;

/// <summary>
/// Stops this node's pods that use the claim, and starts none until <see cref="ReleaseClaim"/> or the node's restart. Repeat it until
/// the response is <see cref="ClaimHeld"/> without pods.
/// </summary>
/// <param name="Reason">Shown on the pods, as in "is being moved". It also tells holds apart.</param>
sealed record HoldClaim(Uid Claim, string Reason) : DisklessRequest;

/// <summary>The response is <see cref="ClaimHeld"/>.</summary>
sealed record ReleaseClaim(Uid Claim, string Reason) : DisklessRequest;

/// <param name="IsInUse">Pods may still use the claim.</param>
sealed record ClaimHeld(bool IsInUse) : Reply;
