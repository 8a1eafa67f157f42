using Gossip.Core.Leases;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;

namespace Gossip.Core.Locks;

/// <summary>
/// Tells whether most voters are stopping, and have yet to pass their votes on. If they were killed now, no lock could be granted any more.
/// So shards and partitions wait with their moves, which would slow that change down and have to be repeated after it.
/// </summary>
sealed class VoteHandover(VoterBook voters, IMemberList members)
{
    /// <summary>The data must still have time to move if the change is stuck.</summary>
    static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(8);

    /// <summary>A list of this size keeps voters that are expected back.</summary>
    const int SmallestList = 3;

    /// <summary>Hosts that stop together hear of each other within this time.</summary>
    static readonly TimeSpan MaxReplacementWait = TimeSpan.FromSeconds(3);

    Instant? since, replacingSince;
    VoterList? seenList;

    public bool IsUnderWay(Instant now)
    {
        since = NeedsChange() ? since ?? now : null;
        return now < since + MaxWait;
    }

    /// <summary>Also while a single voter is about to be replaced or removed. A call to a moving partition would wait for that.</summary>
    public bool DelaysMoves(Instant now)
    {
        if (!ReferenceEquals(seenList, voters.List)) replacingSince = null;
        seenList = voters.List;
        replacingSince = HasReplaceableVoter() ? replacingSince ?? now : null;
        return IsUnderWay(now) || now < replacingSince + MaxReplacementWait;
    }

    bool HasReplaceableVoter()
    {
        if (voters.List is not { } list) return false;
        if (list.Ids.Any(id => members.Find(id) is { State: MemberState.Left })) return true;

        var isAnyStopping = false;
        var hasSpare = list.Ids.Length > SmallestList && list.Ids.Length % 2 == 0;
        foreach (var member in members.Live)
            if (list.Has(member.Id)) isAnyStopping |= member.Capacity.IsStopping;
            else hasSpare |= VoterPlan.CanVote(member);
        return isAnyStopping && hasSpare;
    }

    bool NeedsChange()
    {
        if (voters.List is not { } list) return false;
        var live = 0;
        var staying = 0;
        var candidates = 0;
        foreach (var member in members.Live)
        {
            var isVoter = list.Has(member.Id);
            if (isVoter) live++;
            if (member.Capacity.IsStopping) continue;
            if (isVoter) staying++;
            else candidates++;
        }

        var canChange = live >= list.Majority && (candidates > 0 || list.Ids.Length > SmallestList);
        return staying < list.Majority && canChange;
    }
}
