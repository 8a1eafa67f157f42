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

    /// <summary>How many of the first candidates may be added.</summary>
    public int Eligible { get; init; } = int.MaxValue;
}

/// <summary>Decides the next change of the voter list from what one node knows of the members.</summary>
/// <param name="isLeaving">Whether a stopping member goes for good.</param>
/// <param name="removed">The voter that the last change removed, if this node saw that.</param>
/// <param name="changedAt">When this node first saw the list.</param>
/// <param name="started">When this node began to look for the voters.</param>
sealed class VoterPlan(
    VoterList list, IMemberList members, NodeBook nodes, Func<Member, bool> isLeaving, NodeId? removed, Instant changedAt, Instant started,
    Instant now)
{
    /// <summary>The smallest list that survives a loss, and in which no voter is a majority by itself.</summary>
    const int SafeSize = 3;

    /// <summary>With the seconds that it takes to detect a failure, a dead voter is replaced in about half a minute.</summary>
    static readonly TimeSpan GoneAfter = TimeSpan.FromSeconds(20);

    /// <summary>For an operator who has removed a voter to stop it, or to add another.</summary>
    static readonly TimeSpan AddBackAfter = TimeSpan.FromSeconds(15);

    /// <summary>Members that could become voters, the best first.</summary>
    public Member[] Candidates => field ??=
    [
        .. members.Live.ToArray()
            .Where(CanVote)
            .Where(member => !list.Has(member.Id))
            .Where(member => member.Id != removed || member.LiveSince > changedAt || MayAddBack)
            .OrderBy(member => Zones.VotersBeside(member.Id)).ThenBy(member => !member.IsWitness)
            .ThenBy(member => !member.Address.IsPublicIpv4())
            .ThenBy(member => member.Incarnation.Boot),
    ];

    /// <summary>The voters that are alive, and neither stopping nor guests.</summary>
    public NodeId[] Staying { get; } = [.. list.Ids.Where(id => Stays(members.Find(id)))];

    VoterZones Zones => field ??= new(Staying, nodes);

    /// <summary>
    /// Voters that are expected back stay on a list of three. Otherwise the last node to stop would be the only voter, and so would
    /// every copy of its disk. A list of two shrinks unless it is a list of three in the middle of a replacement.
    /// </summary>
    bool MayShrink => list.Names.Length > SafeSize
        || list.Names.Length == 2 && (removed is not { } last || GoesForGood(last))
        || list.Ids.Any(GoesForGood);

    /// <summary>
    /// The last voter cannot wait for the pause, because nobody could change the list once it has stopped. A list of one grows only when
    /// it needs two more.
    /// </summary>
    bool MayAddBack => Staying.Length == 0 || list.Names.Length == 1 || now >= changedAt + AddBackAfter;

    bool IsEven => list.Names.Length % 2 == 0;

    bool CanAdd => list.Names.Length < VotersKind.Most && Candidates.Length > 0;

    /// <summary>Null when the list is as it should be, or no majority is left to change it.</summary>
    public VoterMove? Next()
    {
        if (list.WhyNoMajority(id => members.Find(id) is { IsLive: true }) is not null) return null;
        var isAtRisk = Staying.Length < list.Majority && MayShrink;
        if (Staying.Length == 0) return CanAdd ? VoterMove.Add : null;

        // Removing an absent voter never costs a failure that the list could survive before.
        if (First(id => HasLeft(id) || IsAbsent(id) && (isAtRisk || IsGuest(id) || LosesVote(id))) is { } absent) return absent;
        if (First(IsGuest) is { } guest) return CanAdd && !IsEven ? VoterMove.Add : guest;
        if (First(id => members.Find(id) is { IsLive: true, Capacity.IsStopping: true }) is { } stopping)
        {
            var isSpare = IsEven && MayShrink;
            if (!isSpare && CanAdd) return VoterMove.Add;
            if (isSpare || isAtRisk) return stopping;
        }
        var desired = VoterList.SizeFor(members.Live.ToArray().Count(Stays));
        if (list.Names.Length < desired && CanAdd) return VoterMove.Add;

        if (Spread(desired) is { } spreading) return spreading;
        // An even list survives no more failures than the odd one below it. One that an operator made is left alone.
        if (!IsEven || removed is not { } last || Stays(members.Find(last))) return null;
        if (CanAdd) return VoterMove.Add;
        var shrinks = (HasLeft(last) || IsGuest(last) || list.Names.Length > SafeSize) && list.Names.Length > desired;
        // A witness as the only voter would be a second machine that must not fail.
        return !shrinks ? null
            : First(IsAbsent) ?? First(id => list.Names.Length == 2 && members.Find(id)!.IsWitness) ?? First(id => id == Oldest());
    }

    public static bool CanVote(Member member) =>
        member is { State: MemberState.Alive, IsGuest: false, Capacity: { IsStopping: false, Disk: DiskState.Healthy } };

    /// <summary>Moves a vote out of a crowded zone: it adds first, so the list survives as many losses throughout.</summary>
    VoterMove? Spread(int desired)
    {
        if (desired < SafeSize || Staying.Length < list.Names.Length) return null;
        if (list.Names.Length == desired + 1 && Zones.Crowded.Length < Staying.Length) return First(id => id == Oldest());
        // Every node asks this each second, so the candidates are sorted only if one may help.
        if (list.Names.Length != desired || !Zones.CanBeImproved(members.Live)) return null;
        var eligible = Candidates.TakeWhile(Zones.IsImprovedBy).Count();
        return eligible > 0 ? VoterMove.Add with { Eligible = eligible } : null;
    }

    /// <summary>Without a replacement, a restart changes the list only if the rest could not survive another loss.</summary>
    bool LosesVote(NodeId absent) => Candidates.Length > 0
        ? IsLost(absent)
        : list.Names.Length > SafeSize && (Staying.Length <= list.Majority ? IsLost(absent) : IsGone(absent));

    bool GoesForGood(NodeId id) =>
        HasLeft(id) || IsGuest(id) || members.Find(id) is { IsLive: true, Capacity.IsStopping: true } member && isLeaving(member);

    static bool Stays(Member? member) => member is { IsLive: true, IsGuest: false, Capacity.IsStopping: false };

    bool IsGuest(NodeId id) => members.FindListed(id) is { IsGuest: true };

    bool IsAbsent(NodeId id) => members.Find(id) is not { IsLive: true };

    bool HasLeft(NodeId id) => members.Find(id) is { State: MemberState.Left } || members.IsDeleted(id);

    bool IsLost(NodeId id) => members.Find(id) is { State: MemberState.Away } || IsGone(id);

    bool IsGone(NodeId id) => now >= (members.Find(id)?.Since ?? started) + GoneAfter;

    /// <summary>A rolling deployment replaces it next. A server that all can reach keeps its vote before a machine at home.</summary>
    NodeId Oldest()
    {
        var atHome = Zones.Crowded.Where(id => !members.Find(id)!.Address.IsPublicIpv4()).ToList();
        // A mapped address, or one of IPv6, does not show a server. But the other site has joined through it.
        if (atHome.Count == 2 && IsLastPairAcrossSites) atHome.RemoveAll(members.IsSeed);
        return (atHome.Count > 0 ? atHome : [.. Zones.Crowded]).MinBy(id => members.Find(id)!.Incarnation.Boot);
    }

    bool IsLastPairAcrossSites =>
        list.Ids is [var one, var other] && !members.Find(one)!.Address.SharesNetworkWith(members.Find(other)!.Address);

    VoterMove? First(Func<NodeId, bool> matches) =>
        list.Names.Where((_, at) => matches(list.Ids[at])).Select(name => new VoterMove(name)).FirstOrDefault();
}
