using Gossip.Core.Primitives;
using Gossip.Node.Transport.Routing;

namespace Gossip.Node.Transport.Nat;

/// <summary>What the router knows of the way to a peer, at one moment.</summary>
/// <param name="Node">Null unless the peer is known to understand routed packets.</param>
/// <param name="IsAtItsAddress">See <see cref="PlainFirstRouter.IsAtItsAddress"/>.</param>
/// <param name="IsBehindNat">Of this node.</param>
sealed record PeerPath(NodeAddress Address, uint? Node, NetworkPath Path, bool IsAtItsAddress, bool IsBehindNat)
{
    public bool CrossesNat(NodeAddress self) => !IsAtItsAddress || (IsBehindNat && !self.SharesNetworkWith(Address));
}
