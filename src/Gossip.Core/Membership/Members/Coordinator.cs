using Gossip.Core.Turns;

namespace Gossip.Core.Membership;

/// <summary>
/// The one node that retires others and sweeps old rows: the live member that has run longest, which hosts that come and go rarely change.
/// Two at a time only repeat each other's work.
/// </summary>
sealed class Coordinator(IMemberList members) : INodePart, IMemberObserver
{
    /// <summary>Greater than any boot, so guests come last.</summary>
    const ulong GuestRank = 1UL << 63;

    bool isStale = true;
    Member? chosen;

    public bool IsSelf => Current?.Id == members.Self;

    public Member? Current
    {
        get
        {
            if (isStale) chosen = Choose();
            isStale = false;
            return chosen is null ? null : members.Find(chosen.Id);
        }
    }

    public void OnMember(in MemberChange change, Turn turn) => isStale |= RankOf(change.Before) != RankOf(change.After);

    Member? Choose()
    {
        Member? best = null;
        foreach (var member in members.Live)
            if (RankOf(member) < RankOf(best)) best = member;
        return best;
    }

    static ulong RankOf(Member? member) => member is { IsLive: true, Capacity.CannotWrite: false }
        ? member.Incarnation.Boot + (member.IsGuest ? GuestRank : 0)
        : ulong.MaxValue;
}
