using Gossip.Core.Groups;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;
using Gossip.Core.Tables.Topology;
using Gossip.Core.View;

namespace Gossip.Core.Images;

/// <summary>
/// Which nodes keep a pushed image. Each node decides for itself, from the holders that are listed with the image. A copy on a cordoned
/// node stays but does not count, so a drain puts the image elsewhere before the node leaves.
/// </summary>
/// <param name="repository">Its images go to the same nodes, because they share most layers.</param>
sealed class ImageCopies(IReadOnlyList<NodeView> nodes, string repository, IReadOnlyList<string> holders)
{
    public const int Wanted = 2;

    /// <summary>How long each candidate has before the next one steps in: it may be out of space.</summary>
    public static readonly TimeSpan Turn = TimeSpan.FromSeconds(30);

    /// <summary>Of servers without a zone label, so that both copies are not at home. It is no valid label value.</summary>
    const string PublicZone = "(public)";

    IEnumerable<NodeView> Holding => nodes.Where(node => holders.Contains(node.Member.Name));

    /// <summary>Holders that can be asked now, also cordoned ones.</summary>
    public IEnumerable<NodeView> Live => Holding.Where(node => node.Member.IsLive);

    /// <summary>Nodes that could take a copy, best first. Cordoned ones are the last resort of a push.</summary>
    public IEnumerable<NodeView> Candidates =>
        InOrder(nodes.Where(node => !holders.Contains(node.Member.Name)), Holding.Where(node => node.Member.IsLive && Counts(node)));

    /// <summary>The holders without those that have left or are forgotten. A dead one may return with its disk.</summary>
    public IEnumerable<string> Remaining => Holding.Where(node => node.Member.State != MemberState.Left).Select(node => node.Member.Name);

    /// <summary>A push needs a second copy unless no other node with a store belongs to the cluster, reachable or not.</summary>
    public static bool NeedsSecond(IEnumerable<NodeView> nodes, string self) =>
        nodes.Any(node => node.Member.Name != self && node.Member.State != MemberState.Left && ImageNodes.HasStore(node));

    /// <summary>How long after it first saw the shortage a node takes a copy; null if it does not.</summary>
    public TimeSpan? TakesAfter(string self)
    {
        var missing = Wanted - Holding.Count(node => node.Member.IsLive && Counts(node));
        if (missing <= 0 && !AreInOneZone()) return null;
        missing = Math.Max(1, missing);
        var place = Candidates.Where(Counts).Select(node => node.Member.Name).ToList().IndexOf(self);

        // A stopped holder has the first turn, so a restart copies nothing.
        var mayReturn = Holding.Any(node => node.Member.State == MemberState.Away && Counts(node));
        return place < 0 ? null : (Math.Max(0, place - missing + 1) + (mayReturn ? 1 : 0)) * Turn;
    }

    /// <summary>
    /// The holders that make this node's copy a surplus, or none. They must confirm theirs before it is given up. All nodes rank them
    /// alike, so the best two never give way, whatever each node believes of the others.
    /// </summary>
    public IReadOnlyList<NodeView> Replacing(string self)
    {
        List<NodeView> ranked = [.. InOrder(Holding.Where(Counts), [])];
        var isRelieved = ranked.Count >= Wanted && Holding.Any(node => node.Member.Name == self && !ImageNodes.HasStore(node));
        return isRelieved || ranked.FindIndex(node => node.Member.Name == self) >= Wanted ? ranked[..Wanted] : [];
    }

    /// <summary>Whether the best host for a further copy is in another zone than all that exist, and would then replace one.</summary>
    bool AreInOneZone() => Candidates.FirstOrDefault(Counts) is { } next
        && Live.Where(Counts).Select(ZoneOf).Distinct().ToList() is [var only] && only != ZoneOf(next)
        && InOrder(Live.Where(Counts).Append(next), []).Take(Wanted).Contains(next);

    /// <summary>As for the copies of any group. A disk's state is left out: it can change faster than an image is copied.</summary>
    IEnumerable<NodeView> InOrder(IEnumerable<NodeView> some, IEnumerable<NodeView> chosen)
    {
        var byId = ImageNodes.Ranked(some, repository).ToDictionary(node => node.Member.Id);
        var candidates = byId.Values.Select(node => new CopyCandidate(
            node.Member,
            GroupBid.Of(GroupRules.None, Hearsay.Facts(node.Member, new(node.Labels, node.Taints, node.Unschedulable), default)),
            ZoneOf(node), ImageNodes.Rank(node.Member.Id, repository)));
        return CopyCandidate.InOrder(candidates, chosen.Select(ZoneOf)).Select(candidate => byId[candidate.Member.Id]);
    }

    string ZoneOf(NodeView node)
    {
        var zone = Siblings.ZoneOf(node.Labels);
        return zone.Length == 0 && node.Member.Address.IsPublicIpv4() ? PublicZone : zone;
    }

    static bool Counts(NodeView node) => !node.Unschedulable && ImageNodes.HasStore(node);
}
