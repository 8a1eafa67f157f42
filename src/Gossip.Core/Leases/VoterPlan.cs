using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;

namespace Gossip.Core.Leases;

/// <summary>One automatic change of the voter list.</summary>
/// <param name="Remove">Null to add one of the plan's candidates.</param>
sealed record VoterMove(string? Remove)
{
    public static readonly VoterMove Add = new(Remove: null);
}

/// <summary>Decides the next change of the voter list from what one node knows of the members.</summary>
/// <param name="removed">The voter that the last change removed, if this node saw that.</param>
/// <param name="changedAt">When this node first saw the list.</param>
/// <param name="started">When this node began to look for the voters.</param>
sealed class VoterPlan(VoterList list, IMemberList members, NodeId? removed, Instant changedAt, Instant started, Instant now)
{
    /// <summary>With the seconds that it takes to detect a failure, a dead voter is replaced in about half a minute.</summary>
    static readonly TimeSpan GoneAfter = TimeSpan.FromSeconds(20);

    /// <summary>For an operator who has removed a voter to stop it, or to add another.</summary>
    static readonly TimeSpan AddBackAfter = TimeSpan.FromSeconds(15);

    /// <summary>If not, changes are a lease term apart, and are not worth starting for a node that may only be restarting.</summary>
    readonly bool changesQuickly = GrantTransfer.IsPossible(list, members);

    /// <summary>Members that could become voters, the best first.</summary>
    public Member[] Candidates { get; } =
    [
        .. members.Live.ToArray()
            .Where(member => member is { State: MemberState.Alive, Capacity: { IsStopping: false, Disk: DiskState.Healthy } })
            .Where(member => !list.Has(member.Id))
            .Where(member => member.Id != removed || member.LiveSince > changedAt || now >= changedAt + AddBackAfter)
            .OrderBy(member => !member.Supports(Protocol.GrantTransfer)).ThenBy(member => member.Incarnation.Boot),
    ];

    /// <summary>The voters that are alive and not stopping.</summary>
    public NodeId[] Staying { get; } = [.. list.Ids.Where(id => Stays(members.Find(id)))];

    bool IsEven => list.Names.Length % 2 == 0;

    bool CanAdd => Candidates.Length > 0 && list.Names.Length < VotersKind.Most;

    /// <summary>Null when the list is as it should be, or no majority is left to change it.</summary>
    public VoterMove? Next()
    {
        if (list.WhyNoMajority(id => members.Find(id) is { IsLive: true }) is not null) return null;
        var isAtRisk = Staying.Length < list.Majority;
        if (Staying.Length == 0) return CanAdd && Candidates[0].Supports(Protocol.GrantTransfer) ? VoterMove.Add : null;

        // Removing an absent voter never costs a failure that the list could survive before.
        if (First(id => HasLeft(id) || IsAbsent(id) && (isAtRisk || Candidates.Length > 0 && IsLost(id))) is { } absent) return absent;
        if ((changesQuickly || isAtRisk) && First(id => members.Find(id) is { IsLive: true, Capacity.IsStopping: true }) is { } stopping)
        {
            if (!IsEven && CanAdd && changesQuickly && Candidates[0].Supports(Protocol.GrantTransfer)) return VoterMove.Add;
            if (IsEven || isAtRisk) return stopping;
        }
        var desired = VoterList.SizeFor(members.Live.ToArray().Count(Stays));
        if (CanAdd && list.Names.Length < desired) return VoterMove.Add;

        // An even list survives no more failures than the odd one below it. One that an operator made is left alone.
        if (!IsEven || removed is not { } last || Stays(members.Find(last))) return null;
        if (CanAdd) return VoterMove.Add;
        return HasLeft(last) && list.Names.Length > desired ? First(IsAbsent) ?? First(id => id == Oldest()) : null;
    }

    static bool Stays(Member? member) => member is { IsLive: true, Capacity.IsStopping: false };

    bool IsAbsent(NodeId id) => members.Find(id) is not { IsLive: true };

    bool HasLeft(NodeId id) => members.Find(id) is { State: MemberState.Left } || members.IsDeleted(id);

    bool IsLost(NodeId id) => members.Find(id) is { } member
        ? member.State == MemberState.Away && changesQuickly || now >= member.Since + GoneAfter
        : now >= started + GoneAfter;

    /// <summary>A rolling deployment replaces it next.</summary>
    NodeId Oldest() => Staying.MinBy(id => members.Find(id)!.Incarnation.Boot);

    VoterMove? First(Func<NodeId, bool> matches) =>
        list.Names.Where((_, at) => matches(list.Ids[at])).Select(name => new VoterMove(name)).FirstOrDefault();
}
