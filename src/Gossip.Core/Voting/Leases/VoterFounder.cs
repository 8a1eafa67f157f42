using System.Collections.Immutable;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Leases;

/// <summary>
/// Creates a cluster's first voter list. Two lists would grant the same leases, so a node does this only when nothing suggests that a
/// list exists elsewhere: it knows of no other node, or the expected number of nodes have met, or its members have reached a
/// <see cref="FoundingAgreement"/>.
/// </summary>
/// <param name="hasMetOthers">Its data directory shows that it was part of a larger cluster.</param>
sealed class VoterFounder(
    NodeConfig config, bool hasMetOthers, VoterBook voters, IMemberList members, ITables tables, VoterChange changes,
    FoundingAgreement agreement, Outbox outbox) : INodePart
{
    /// <summary>What entitles a node to found.</summary>
    enum Basis
    {
        /// <summary>Its seeds do not allow it yet.</summary>
        None,

        /// <summary>It has no seed but itself.</summary>
        FirstNode,

        /// <summary>As many nodes have met as <see cref="NodeConfig.ExpectedHosts"/> says.</summary>
        Count,

        /// <summary>It has met its seeds, and the other members must have met theirs.</summary>
        Seeds,
    }

    bool knowsOthers = hasMetOthers || config.Seeds.Any(seed => PreventsFounding(seed, config));
    bool hasUnresolvedSeeds = config.HasUnresolvedSeeds;
    bool hasSeeds = !config.Seeds.IsEmpty;
    bool hasSynced, hasFounded, wasFirst;
    ImmutableArray<ImmutableArray<NodeAddress>>? seeds;
    Instant? eligibleSince;

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.FoundingConsent];

    /// <summary>Members retry a lost seed once per probe period, so an existing cluster has several chances to make itself known.</summary>
    TimeSpan Wait => hasSeeds || config.ExpectedHosts > 0 ? config.Timings.SyncWait + 3 * config.Timings.ProbeInterval : TimeSpan.Zero;

    public void OnSeeds(SeedReport report)
    {
        hasSeeds = true;
        hasUnresolvedSeeds = report.HasUnresolved;
        knowsOthers |= report.Addresses.Any(seed => PreventsFounding(seed, config));
        seeds = report.Listed;
    }

    static bool PreventsFounding(NodeAddress seed, NodeConfig config) => seed != config.Card.Address && !config.SeedHints.Contains(seed);

    public void OnSynced(Turn turn) => hasSynced = true;

    public void OnMessage(in Message message, Turn turn) => agreement.OnConsent(message, turn.Monotonic);

    public void OnSettled(Turn turn)
    {
        hasFounded |= voters.List is not null;
        if (!config.KeepsVoters || hasFounded || GuestRole.Is(config.Card)) return;
        var regular = members.LiveRegular();
        var basis = regular.Length == 0 ? Basis.None : BasisAmong(regular);
        if (basis == Basis.None)
        {
            // Replicas that start one after another each interrupt the agreement, and must not restart the wait as well.
            if (config.ExpectedHosts > 1 || !knowsOthers) eligibleSince = null;
            return;
        }

        // A count needs no consent, so a node that becomes the first waits again: the one before it may just have founded.
        var isFirst = regular[0].Id == members.Self;
        if (basis == Basis.Count && isFirst && !wasFirst) eligibleSince = null;
        wasFirst = isFirst;
        eligibleSince ??= turn.Monotonic;
        if (turn.Monotonic < eligibleSince + Wait || !hasSynced) return;
        if (members.Live.Length > 1 && !tables.HasSynced) return; // A peer that has just arrived may bring a list.
        if (members.HasRejectedPeer(turn.Monotonic)) return; // That peer may have one.

        if (basis == Basis.FirstNode)
        {
            Found([config.Card.Name], turn);
            return;
        }

        // A node that expects a count consents too, because the first on the ring may have only seeds.
        var isAgreed = agreement.Consent(regular, turn);
        var isFounder = basis == Basis.Count ? isFirst : isAgreed;

        // With several voters, a founder that is cut off before anyone hears of the list has no majority by itself.
        if (isFounder) Found([.. regular[..VoterList.SizeFor(regular.Length)].Select(member => member.Name)], turn);
    }

    /// <summary>A seed that does not resolve yet may be another node. So one expected host is no basis: every host is one.</summary>
    Basis BasisAmong(Member[] regular)
    {
        if (config.ExpectedHosts > 1) return regular.Length >= config.ExpectedHosts ? Basis.Count : Basis.None;
        if (!knowsOthers && !hasUnresolvedSeeds) return Basis.FirstNode;
        if (config.ExpectedHosts == 1 && seeds is []) return Basis.Count; // Discovery names no hosts, so the count is all there is.
        return seeds is { } listed && agreement.HasMetSeeds(listed) ? Basis.Seeds : Basis.None;
    }

    void Found(ImmutableArray<string> first, Turn turn)
    {
        hasFounded = true;
        changes.Change(new ChangeVoters(first, []), null, turn);

        // A voter that misses this only stays silent for longer.
        foreach (var name in first)
            if (members.Find(NodeId.Of(name)) is { } voter)
                outbox.Send(voter.Address, new ListFounded(changes.Founded, voter.Incarnation.Boot), turn);
    }
}
