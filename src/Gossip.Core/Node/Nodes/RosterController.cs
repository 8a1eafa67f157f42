using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Nodes;

/// <summary>
/// Spreads and changes the <see cref="Roster"/>. Each node exchanges it with the coordinator until the two have the same, and only what is
/// on disk is sent. So an equal roster is also the acknowledgement of a proposal.
/// </summary>
/// <remarks>Messages: <see cref="RosterSync"/>.</remarks>
sealed class RosterController(
    NodeConfig config, Swim members, AuthorityWatch authority, Coordinator coordinator, VoterBook voters, RosterStore store, Outbox outbox)
    : INodePart, IMemberObserver
{
    /// <summary>In one step, so that the responses fit the socket's buffer.</summary>
    const int MaxRequests = 128;

    readonly bool isGuest = GuestRole.Is(config.Card);
    readonly Roster roster = members.Roster;
    readonly RosterPlan plan = new(config.Timings, members);
    readonly Dictionary<NodeId, (ulong Hash, Instant At)> received = [], sent = []; // of live members; looked up only
    readonly SortedSet<NodeId> awaitingResponse = [];
    Instant next, proposeAt;
    Instant? metAt;
    int seenChanges = -1;
    ulong hash;

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.RosterSync];

    public void Start(Turn turn)
    {
        if (config.Acquainted.IsEmpty) return;
        // Nodes that know each other from the start have agreed on a roster as well.
        roster.Merge(new RosterVersion(1, config.Acquainted.Take(Roster.MaxNodes).Select(member => member.Id)));
        var agreed = (roster.ToMessage().Hash, turn.Monotonic);
        foreach (var peer in Peers()) received[peer.Id] = agreed;
    }

    public void OnMember(in MemberChange change, Turn turn)
    {
        if (change.After is { } member) roster.OnMember(member);
        if (change.Node == members.Self) UpdateNeedsVoters(peerNeeds: false);
        if (!change.ChangesLiveness && change.Before?.Incarnation == change.After?.Incarnation) return;
        Hurry();
        // A node that had to refute its death may have been on another side meanwhile.
        if (change.Node == members.Self && change.Before is not null) received.Clear();
        received.Remove(change.Node);
        sent.Remove(change.Node);
    }

    public void OnMessage(in Message message, Turn turn)
    {
        var theirs = Codec.Read<RosterSync>(message.Body);
        if (members.Find(message.Sender) is not { IsLive: true }) return;
        roster.Merge(theirs.Committed, theirs.Proposed);
        UpdateNeedsVoters(theirs.NeedsVoters);
        received[message.Sender] = (theirs.Hash, turn.Monotonic);
        if (theirs.WantsResponse) awaitingResponse.Add(message.Sender);
        Hurry();
    }

    public void OnSettled(Turn turn)
    {
        if (roster.NeedsVoters) UpdateNeedsVoters(peerNeeds: false);
        store.Save(turn);
        if (!store.IsDurable) return;
        if (seenChanges != roster.Changes)
        {
            seenChanges = roster.Changes;
            hash = roster.ToMessage().Hash;
            next = default;
        }
        if (awaitingResponse.Count > 0) Respond(turn);
        if (turn.Monotonic < next) return;
        next = turn.Monotonic + config.Timings.ProbeInterval;
        if (members.Find(members.Self) is not { IsLive: true }) return;
        if (members.Live.Length > 1) metAt ??= turn.Monotonic;
        if (coordinator.IsSelf) Advance(turn.Monotonic);
        store.Save(turn);
        if (store.IsDurable) Request(turn);
    }

    /// <summary>A step looks at every member, so a large cluster takes none for a single message.</summary>
    void Hurry()
    {
        if (members.Live.Length <= Roster.MaxNodes) next = default;
    }

    ReadOnlySpan<Member> Peers() => coordinator.IsSelf ? members.Live : coordinator.Current is { } other ? new[] { other } : default;

    void Respond(Turn turn)
    {
        foreach (var node in awaitingResponse)
            if (members.Find(node) is { } peer) Send(peer, wantsResponse: false, turn);
        awaitingResponse.Clear();
    }

    void Request(Turn turn)
    {
        var now = turn.Monotonic;
        if (roster.Changes == 0 && !(coordinator.IsSelf && MayFound(now))) return;
        var requests = 0;
        foreach (var peer in Peers())
        {
            if (RespondedAt(peer, now) is { } at && !IsProbationOver(peer, at, now)) continue;
            if (sent.TryGetValue(peer.Id, out var last) && last.Hash == hash && now < last.At + config.Timings.ProbeInterval) continue;
            Send(peer, wantsResponse: true, turn);
            if (++requests < MaxRequests) continue;
            next = now + config.Timings.GossipInterval;
            return;
        }
    }

    void Send(Member peer, bool wantsResponse, Turn turn)
    {
        Check.That(store.IsDurable); // What a peer receives counts as this node's acknowledgement.
        if (wantsResponse) sent[peer.Id] = (hash, turn.Monotonic);
        outbox.Send(peer.Address, roster.ToMessage() with { WantsResponse = wantsResponse }, turn);
    }

    /// <summary>The newcomer must show that it still runs: its failure may not have been detected yet.</summary>
    bool IsProbationOver(Member peer, Instant respondedAt, Instant now) =>
        respondedAt < plan.ProbationEnd(peer) && plan.ProbationEnd(peer) <= now && coordinator.IsSelf && !roster.Has(peer.Id)
        && !peer.IsGuest;

    Instant? RespondedAt(Member member, Instant now) => member.Id == members.Self ? now
        : received.TryGetValue(member.Id, out var last) && last.Hash == hash ? last.At
        : null;

    void Advance(Instant now)
    {
        if (roster.Proposed is [.., var latest])
        {
            if (!HasQuorum(now)) return;
            roster.Merge(latest);
            Check.That(roster.Committed == latest && roster.Proposed.IsEmpty); // The latest proposal supersedes all others.
            return;
        }
        if (now < proposeAt || !(roster.Exists || MayFound(now)) || !HasQuorum(now)) return;
        if (plan.Next(member => RespondedAt(member, now), now) is not { } proposal) return;
        Check.That(proposal.Number == roster.Committed.Number + 1 && proposal.Nodes.Length is > 0 and <= Roster.MaxNodes);

        // A newcomer that has not stored the roster could not keep another side from a majority.
        Check.That(!roster.Exists || proposal.Nodes.All(node => roster.Has(node) || RespondedAt(members.Find(node)!, now) is not null));
        proposeAt = now + config.Timings.GossipInterval;
        roster.Merge(roster.Committed, proposal);
    }

    /// <summary>
    /// Waits until a peer that has a roster has sent it. Without voters, nothing could break a tie or recover a lost majority, so a host
    /// app that lost one of two hosts would never have a majority again.
    /// </summary>
    bool MayFound(Instant now) => voters.List is not null
        && now >= metAt + config.Timings.Comeback && members.Authority.IsConnected;

    /// <summary>The voters break a tie, so that the survivor of two nodes can take in a replacement.</summary>
    bool HasQuorum(Instant now)
    {
        bool HasResponded(Member member) => RespondedAt(member, now) is not null;
        var count = authority.Count(HasResponded);
        if (count.HasMajority) return true;
        return roster.Exists && !count.IsOutnumbered && voters.List is { } list
            && list.Ids.Count(id => members.Find(id) is { IsLive: true } voter && HasResponded(voter)) >= list.Majority;
    }

    void UpdateNeedsVoters(bool peerNeeds)
    {
        var isStopping = !isGuest && members.Find(members.Self) is { State: MemberState.Away } or { Capacity.IsStopping: true };
        if (!isStopping && !peerNeeds && !roster.NeedsVoters) return;
        var count = roster.Exists && voters.List is { Ids: { Length: > 1 } ids }
            ? roster.Count(ids, _ => true, ignoresStopped: false)
            : null;
        var needsVoters = count is { } seen && (seen.HasMajority ? isStopping : roster.NeedsVoters || peerNeeds);
        // The rest of this side must hear of it.
        if (needsVoters && !roster.NeedsVoters && !isStopping) received.Clear();
        roster.SetNeedsVoters(needsVoters);
    }
}
