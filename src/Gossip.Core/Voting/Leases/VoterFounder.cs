using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Leases;

/// <summary>
/// Creates a cluster's first voter list. Two lists would grant the same leases, so a node does this only when nothing suggests that a
/// list exists elsewhere: it knows of no other node, or the expected number of nodes have met and none of them has one.
/// </summary>
/// <param name="hasMetOthers">Its data directory shows that it was part of a larger cluster.</param>
sealed class VoterFounder(
    NodeConfig config, bool hasMetOthers, VoterBook voters, IMemberList members, ITables tables, VoterChange changes, Outbox outbox)
    : INodePart
{
    bool knowsOthers = hasMetOthers || config.Seeds.Any(seed => PreventsFounding(seed, config));
    bool hasUnresolvedSeeds = config.HasUnresolvedSeeds;
    bool hasSeeds = !config.Seeds.IsEmpty;
    bool hasSynced, hasFounded;
    Instant? eligibleSince;

    /// <summary>Members retry a lost seed once per probe period, so an existing cluster has several chances to make itself known.</summary>
    TimeSpan Wait => hasSeeds || config.ExpectedHosts > 0 ? config.Timings.SyncWait + 3 * config.Timings.ProbeInterval : TimeSpan.Zero;

    /// <summary>Of the expected nodes, only the first on the ring founds. A seed that does not resolve yet may be another node.</summary>
    bool IsEligible => config.ExpectedHosts > 0
        ? members.LiveRegular() is var regular && regular.Length >= config.ExpectedHosts && regular[0].Id == members.Self
        : !knowsOthers && !hasUnresolvedSeeds && !GuestRole.Is(config.Card);

    public void OnSeeds(SeedReport report)
    {
        hasSeeds = true;
        hasUnresolvedSeeds = report.HasUnresolved;
        knowsOthers |= report.Addresses.Any(seed => PreventsFounding(seed, config));
    }

    static bool PreventsFounding(NodeAddress seed, NodeConfig config) => seed != config.Card.Address && !config.SeedHints.Contains(seed);

    public void OnSynced(Turn turn) => hasSynced = true;

    public void OnSettled(Turn turn)
    {
        hasFounded |= voters.List is not null;
        if (!config.KeepsVoters || hasFounded) return;
        eligibleSince = IsEligible ? eligibleSince ?? turn.Monotonic : null;
        if (eligibleSince is not { } since || turn.Monotonic < since + Wait || !hasSynced) return;
        if (members.Live.Length > 1 && !tables.HasSynced) return; // A peer that has just arrived may bring a list.
        if (members.HasRejectedPeer(turn.Monotonic)) return; // That peer may have one.
        hasFounded = true;

        // With several voters, a founder that is cut off before anyone hears of the list has no majority by itself.
        var regular = members.LiveRegular();
        var first = config.ExpectedHosts > 0
            ? regular[..VoterList.SizeFor(regular.Length)].Select(member => member.Name)
            : [config.Card.Name];
        changes.Change(new ChangeVoters([.. first], []), null, turn);

        // A voter that misses this only stays silent for longer.
        foreach (var name in first)
            if (members.Find(NodeId.Of(name)) is { } voter)
                outbox.Send(voter.Address, new ListFounded(changes.Founded, voter.Incarnation.Boot), turn);
    }
}
