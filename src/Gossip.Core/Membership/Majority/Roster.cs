using System.Collections.Immutable;
using Gossip.Core.Primitives;

namespace Gossip.Core.Membership;

/// <summary>
/// The nodes that count in a majority. A new version is committed only when majorities of the last one and of every proposal have stored
/// it, and until then all of them must be met. So any majority of an old version has a node that knows of the next.
/// The method is known as dynamic voting.
/// </summary>
sealed class Roster(IMemberList members)
{
    /// <summary>101 ids of 9 bytes fit a datagram. A larger cluster is represented by its lowest ids, which are a random sample.</summary>
    public const int MaxNodes = 101;

    /// <summary>More versions than the lost nodes can have committed unseen.</summary>
    const ulong RecoveryStep = 1 << 20;

    public RosterVersion Committed { get; private set; } = RosterVersion.None;

    /// <summary>Oldest first. There are several only if two nodes coordinated at once.</summary>
    public ImmutableArray<RosterVersion> Proposed { get; private set; } = [];

    /// <summary>Nodes of the roster that have left. Unlike the member list, this survives a restart.</summary>
    public SortedSet<NodeId> Left { get; } = [];

    /// <summary>A node of this side was shut down and has not seen the voters since. Their side may have gone on without it.</summary>
    public bool NeedsVoters { get; private set; }

    /// <summary>Grows with every change of the above.</summary>
    public int Changes { get; private set; }

    public bool Exists => Committed.Number > 0;

    public bool Has(NodeId node) => Committed.Has(node) || Proposed.Any(version => version.Has(node));

    /// <summary>A node that has become a guest has left the roster too.</summary>
    public bool HasLeft(NodeId node) => members.Find(node) is { } member
        ? member.State == MemberState.Left || member.IsGuest
        : Left.Contains(node) || members.IsDeleted(node) || members.Former?.Find(node) is { IsGuest: true };

    /// <summary>The node is missing from a majority. It stays listed, so that an operator can delete it.</summary>
    public bool Awaits(NodeId node) => Has(node) && !members.Authority.HasMajority;

    public RosterSync ToMessage() => new(Committed, Proposed, NeedsVoters, WantsResponse: false);

    public void Merge(RosterVersion committed, params ImmutableArray<RosterVersion> proposed)
    {
        var before = ToMessage().Hash;
        if (committed.IsAfter(Committed)) Committed = committed;
        Proposed = [.. Proposed.Concat(proposed).Where(one => one.IsAfter(Committed)).DistinctBy(one => one.Rank).OrderBy(one => one.Rank)];
        Check.That(Proposed.All(one => one.IsAfter(Committed))); // A proposal that was overtaken no longer counts.
        if (ToMessage().Hash == before) return;
        Changes++;
        Left.RemoveWhere(node => !Has(node));
        Left.UnionWith(Proposed.Add(Committed).SelectMany(version => version.Nodes).Where(HasLeft).ToArray());
    }

    public void OnMember(Member member)
    {
        var hasLeft = member.State == MemberState.Left || member.IsGuest;
        var hasChanged = hasLeft ? Has(member.Id) && Left.Add(member.Id) : Left.Remove(member.Id);
        if (hasChanged) Changes++;
    }

    public void SetNeedsVoters(bool needsVoters)
    {
        if (needsVoters != NeedsVoters) Changes++;
        NeedsVoters = needsVoters;
    }

    /// <summary>An operator has declared that the nodes which are out of reach are lost for good.</summary>
    public void Recover()
    {
        if (!Exists || members.Authority.HasMajority || members.LiveRegular() is not [_, ..] regular) return;
        Merge(new RosterVersion(Committed.Number + RecoveryStep, regular.Take(MaxNodes).Select(member => member.Id)));
    }

    /// <summary>The count in the version where it is weakest; null if no version has a node that counts.</summary>
    public Authority? Count(Func<Member, bool> isPresent, bool ignoresStopped) => Proposed.Aggregate(
        Count(Committed.Nodes, isPresent, ignoresStopped),
        (weakest, version) => Authority.Weaker(weakest, Count(version.Nodes, isPresent, ignoresStopped)));

    /// <summary>Null if none of the nodes counts.</summary>
    public Authority? Count(ImmutableArray<NodeId> nodes, Func<Member, bool> isPresent, bool ignoresStopped)
    {
        var present = 0;
        var known = 0;
        foreach (var node in nodes)
        {
            var member = members.Find(node);
            if (HasLeft(node) || (ignoresStopped && member is { HasStopped: true })) continue;
            known++;
            if (member is { IsLive: true } && isPresent(member)) present++;
        }
        Check.That(present <= known);
        return known == 0 ? null : Authority.Of(present, known);
    }
}
