using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.View;

namespace Gossip.Core.Images;

/// <summary>The nodes that have an image store.</summary>
static class ImageNodes
{
    /// <summary>A node with a store sets it to <c>true</c>. An operator who overrides it relieves the node of work for others.</summary>
    public const string Label = "gossip.dev/images";

    public static bool HasStore(NodeView node) => HasStore(node.Member, node.Labels);

    /// <param name="labels">Overlaid with the operator's.</param>
    public static bool HasStore(Member member, Labels labels) => labels[Label] == "true" && member.Card.Labels[Label] == "true";

    /// <summary>The live ones, in an order that every node derives alike, and that a join or a failure otherwise leaves alone.</summary>
    public static IEnumerable<NodeView> Ranked(IEnumerable<NodeView> nodes, string key) =>
        nodes.Where(node => node.Member.IsLive && HasStore(node)).OrderBy(node => Rank(node.Member.Id, key));

    /// <summary>Rendezvous hashing (Thaler and Ravishankar, 1996). The lowest comes first.</summary>
    public static ulong Rank(NodeId node, string key) => StableHash.Mix(StableHash.Of(key), node.Value);
}
