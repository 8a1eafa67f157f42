using System.Collections.Immutable;
using System.Globalization;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Membership;

/// <summary>Keeps the node's <see cref="Authority"/> up to date. It comes before every part that reads it.</summary>
/// <param name="hasMetOthers">The data directory shows that the node was part of a larger cluster.</param>
/// <param name="awaitsPeers">Some peer was up when the node last ran. A survivor that restarts does not become unready.</param>
/// <param name="voters">The node's voters; empty without a list. A lone node that has one is a cluster by itself.</param>
sealed class AuthorityWatch(
    NodeConfig config, Swim members, bool hasMetOthers, bool awaitsPeers, Func<ImmutableArray<NodeId>> voters)
    : INodePart, IMemberObserver
{
    /// <summary>A node with peers takes a turn in every probe period, so one that missed this many was paused.</summary>
    const int PauseProbes = 5;

    readonly bool isGuest = GuestRole.Is(config.Card);
    bool hasSeeds = config.Seeds.Any(seed => seed != config.Card.Address);
    bool hasUnresolvedSeeds = config.HasUnresolvedSeeds;
    bool hasJoined;
    Authority counted;
    int reachable = 1, wasReachable = 1, rosterChanges;
    Instant lostAt, cutOffAt;
    Instant caughtUpAt;
    Instant lastTurn;
    NodeId? lastStranger;

    public Authority Current { get; private set; } = new(AuthorityState.Unjoined, 1, 1, default);

    /// <summary>A first sync of large tables takes longer than the comeback time.</summary>
    public required Func<bool> IsCatchingUp { get; init; }

    /// <summary>Whether a node may still run work that must not overlap.</summary>
    public Func<NodeId, Instant, bool>? HoldsRunLocks { get; init; }

    /// <summary>
    /// When this guest last got a message from a regular node. Null on other nodes, and after a cut until every peer that it wrongly
    /// holds dead has had time to refute that.
    /// </summary>
    public Instant? RegularHeardAt { get; private set; }

    public Instant StartedAt { get; private set; }

    /// <summary>A node that this one does not list has sent it a message, so its list is incomplete.</summary>
    public bool HasHeardStranger => lastStranger is { } stranger && members.Find(stranger) is null;

    bool SeeksSeeds => (hasSeeds || hasUnresolvedSeeds) && !hasMetOthers && voters().IsEmpty;

    public void Start(Turn turn)
    {
        lostAt = lastTurn = StartedAt = turn.Monotonic;
        Current = Current with { Since = turn.Wall };
        Recount();
        hasJoined = reachable > 1;
        Update(turn);
    }

    public void OnSeeds(SeedReport report)
    {
        hasUnresolvedSeeds = report.HasUnresolved;
        hasSeeds |= report.Addresses.Any(seed => seed != config.Card.Address);
    }

    public void OnHeard(NodeId sender, Instant now)
    {
        var member = members.Find(sender);
        if (member is null) lastStranger = sender;
        if (!isGuest || member is not { IsGuest: false }) return;
        if (now >= cutOffAt + config.Timings.DeadRetry) RegularHeardAt = now;
    }

    public void OnMember(in MemberChange change, Turn turn)
    {
        // Most changes are of capacity. A change whose two sides are the same signals ReachesNobody.
        var countsAlike = change.Before?.State == change.After?.State && change.Before?.IsGuest == change.After?.IsGuest;
        if (countsAlike && !ReferenceEquals(change.Before, change.After)) return;
        Recount();
        Update(turn);
    }

    public void OnSettled(Turn turn)
    {
        var hadMajority = counted.HasMajority;
        // Peers of an earlier life are forgotten without a member change.
        if (!hadMajority || members.Roster.Changes > rosterChanges) Recount();
        Update(turn);
        // Some parts read the majority only when a member changes.
        if (counted.HasMajority != hadMajority && members.Find(members.Self) is { } self)
            members.Changes.Add(new MemberChange(self.Id, self, self));
    }

    public void CheckHealth(List<HealthProblem> problems, Now now)
    {
        if (Current.State == AuthorityState.Unjoined)
        {
            var whom = Current.Known > 1 ? "peers" : "seeds";
            var cause = $"this node has reached none of its {whom} since it started: start them, or check the network";
            problems.Add(new HealthProblem(Current.Known > 1 ? "NotRejoined" : "NotJoined", cause) { FailsReadiness = true });
        }
        else if (Current.IsCutOffGuest)
        {
            problems.Add(new HealthProblem("Minority", $"this node keeps its own pods and starts no others, as {members.WhyWaiting()}"));
        }
        else if (!Current.MayDecide && !Current.HasMajority)
        {
            var cause = $"this node {members.DescribeCount()}, so {WhatWaits()}";
            problems.Add(new HealthProblem("Minority", $"{cause}: {members.Remedy()}, or in a host app with GossipNode.RemoveHostAsync"));
        }
    }

    string WhatWaits()
    {
        var neverTwice = members.MayStart(WorkClass.NeverTwice) ? "" : "work that must never run twice, ";
        if (Current.MayProceed) return $"{neverTwice}rollbacks, and assigning or deleting volumes wait";
        var shared = members.IsOutnumbered() ? "shared jobs, " : "";
        var grace = config.Timings.PartitionGrace.TotalSeconds;
        return string.Create(CultureInfo.InvariantCulture, $"{shared}cleanup and autoscaling wait for up to {grace:0} s");
    }

    /// <summary>Counts the live members that match, against every set of nodes of which a majority is needed.</summary>
    public Authority Count(Func<Member, bool> isPresent)
    {
        // A deployment may stop half of the hosts at once. They still count on a side that lacks the voters, so that stopping all nodes
        // in turn does not give the last ones a majority.
        var ignoresStopped = voters().Count(id => members.Find(id) is { IsLive: true }) > Math.Max(1, voters().Length / 2);
        var roster = members.Roster;
        var count = roster.Count(isPresent, ignoresStopped);
        if (count is null || !roster.Exists)
        {
            var present = 0;
            foreach (var member in members.Live)
                if (!member.IsGuest && isPresent(member)) present++;
            count = Authority.Weaker(count, Authority.Of(present, Authority.Count(members, ignoresStopped).Known));
        }
        if (roster.NeedsVoters && count is { IsOutnumbered: false })
            count = Authority.Weaker(count, roster.Count(voters(), isPresent, ignoresStopped: false));
        var presentVoters = voters().Count(id => members.Find(id) is { IsLive: true } voter && isPresent(voter));
        return count!.Value with { HasVoters = 2 * presentVoters > voters().Length };
    }

    void Recount()
    {
        rosterChanges = members.Roster.Changes;
        reachable = members.ReachesNobody ? 1 : members.Live.Length;
        counted = Count(member => reachable == members.Live.Length || member.Id == members.Self);
        if (!isGuest || counted.HasMajority) return;
        counted = counted with { IsCutOffGuest = reachable == 1 || members.LiveRegular().All(member => member.IsWitness) };
    }

    void Update(Turn turn)
    {
        var now = turn.Monotonic;
        var wasPaused = now - lastTurn > PauseProbes * config.Timings.ProbeInterval;
        lastTurn = now;
        hasJoined |= reachable > 1;
        var state = StateAt(now);
        var wasApart = Current.State is not (AuthorityState.Connected or AuthorityState.Returning);
        if (state == AuthorityState.Connected)
        {
            if (reachable > 1 && (wasApart || wasPaused)) caughtUpAt = now + config.Timings.Comeback;
            if (now < caughtUpAt || IsCatchingUp()) state = AuthorityState.Returning;
            lostAt = now;
        }

        // A newcomer to this side may bring rows that the other side has too.
        var isShared = state is AuthorityState.Connected or AuthorityState.Returning || !wasApart || reachable > wasReachable;
        wasReachable = reachable;
        var awaitsFirstPeer = config.ExpectedHosts > 1 && !hasJoined && !hasMetOthers && voters().IsEmpty;
        Current = counted with { State = state, Since = isShared ? turn.Wall : Current.Since, AwaitsFirstPeer = awaitsFirstPeer };
    }

    AuthorityState StateAt(Instant now)
    {
        if (counted.IsCutOffGuest)
        {
            lostAt = cutOffAt = now;
            RegularHeardAt = null;
            return !hasJoined && SeeksSeeds ? AuthorityState.Unjoined : AuthorityState.Minority;
        }
        if (counted.IsConnected) return !hasJoined && SeeksSeeds ? AuthorityState.Unjoined : AuthorityState.Connected;
        if (Current.State is AuthorityState.Connected or AuthorityState.Returning) lostAt = now;
        if (now - lostAt >= config.Timings.PartitionGrace) return AuthorityState.Surviving;
        return hasJoined || !awaitsPeers ? AuthorityState.Minority : AuthorityState.Unjoined;
    }
}
