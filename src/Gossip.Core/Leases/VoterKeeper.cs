using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Leases;

/// <summary>
/// Maintains the list that <see cref="VoterFounder"/> created. The list grows to three and to five of the members that have been up
/// longest, as soon as there are that many, and a voter that has been gone for ten minutes is replaced.
/// </summary>
sealed class VoterKeeper(NodeConfig config, VoterBook voters, IMemberList members, VoterChange changes) : INodePart
{
    static readonly TimeSpan Pause = TimeSpan.FromSeconds(1), GoneAfter = TimeSpan.FromMinutes(10);

    Instant next;
    bool hasSynced;
    VoterList? seen;

    public void OnSynced(Turn turn) => hasSynced = true;

    public void OnSettled(Turn turn)
    {
        if (!config.KeepsVoters || !hasSynced || turn.Monotonic < next) return;
        next = turn.Monotonic + Pause;
        if (voters.List is not { } list) return;
        if (!ReferenceEquals(seen, list))
        {
            seen = list;
            if (list.Version > 1) next = turn.Monotonic + config.Timings.LeaseTerm + Pause; // earlier nobody consents
        }
        else if (IsFirst(list) && Change(list, turn.Monotonic) is { } change) changes.Change(change, null, turn);
    }

    /// <summary>What is to change next; null when all is well, or nothing can be done.</summary>
    ChangeVoters? Change(VoterList list, Instant now)
    {
        Member? newcomer = null;
        foreach (var member in members.Live)
            if (!list.Has(member.Id) && (newcomer is null || member.Incarnation.Boot < newcomer.Incarnation.Boot)) newcomer = member;
        if (newcomer is null) return null;
        for (var i = 0; i < list.Ids.Length; i++)
            if (members.Find(list.Ids[i]) is not { } voter || !voter.IsLive && now >= voter.Since + GoneAfter)
                return new ChangeVoters([], [list.Names[i]]); // first: meanwhile as few may fail as before
        return list.Names.Length < VoterList.SizeFor(members.Live.Length) ? new ChangeVoters([newcomer.Name], []) : null;
    }

    /// <summary>One of the voters acts for all: the first that lives.</summary>
    bool IsFirst(VoterList list)
    {
        foreach (var voter in list.Ids)
            if (members.Find(voter) is { IsLive: true }) return voter == members.Self;
        return false;
    }
}
