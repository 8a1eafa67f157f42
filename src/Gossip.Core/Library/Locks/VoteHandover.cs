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

    Instant? since;

    public bool IsUnderWay(Instant now)
    {
        since = NeedsChange() ? since ?? now : null;
        return now < since + MaxWait;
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
