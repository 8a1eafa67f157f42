using System.Collections.Immutable;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Turns;
using Gossip.Core.View;
using Gossip.Core.Wire;

namespace Gossip.Core.Floating;

/// <summary>
/// Chooses the holder of each floating address, much as VRRP (RFC 5798) does. Only holders report. A member takes an address that nobody
/// reports, or that it suits better, and the old holder lets go when it hears of that. No majority is needed, so two machines suffice.
/// The sides of a partition that still share a LAN hear each other's claims by ARP, and the side that can serve more keeps the address.
/// </summary>
/// <remarks>Messages: <see cref="AddressReport"/>. Timers: AddressesDue. Outputs: <see cref="HoldAddresses"/>.</remarks>
sealed class AddressElection(IMemberList members, SlotTable slots, VoterBook voters, ViewBuilder views, IRowWriter writer, Outbox outbox)
    : INodePart, IMemberObserver, IRowObserver, IReportObserver
{
    static readonly TimeSpan Interval = AddressPeers.Interval;

    /// <summary>Members take their turns this far apart, so that usually only one takes an address.</summary>
    static readonly TimeSpan Stagger = TimeSpan.FromMilliseconds(100);

    /// <summary>Longer than two holders need to hear of each other after a partition.</summary>
    static readonly TimeSpan IsolationMemory = TimeSpan.FromSeconds(5);

    static readonly TimeSpan HandoverTimeout = TimeSpan.FromSeconds(2), ProblemDelay = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How long a node must reach more than the holder before it takes over. Nodes learn of a pod at different moments, and the side
    /// with the voters usually replaces a lost pod within the longer time.
    /// </summary>
    static readonly TimeSpan ReachDelay = TimeSpan.FromSeconds(3), MinorityDelay = TimeSpan.FromSeconds(10);

    /// <summary>The cordon may have come through the address itself, and its response must get out before the address goes.</summary>
    static readonly TimeSpan CordonDelay = TimeSpan.FromSeconds(2);

    /// <summary>Outlasts two announcements of a machine that repeats them every 10 s.</summary>
    static readonly TimeSpan StrangerTimeout = TimeSpan.FromSeconds(25);

    /// <summary>Each would publish a condition, so in a large cluster only so many members report an address without a holder.</summary>
    const int Reporters = 8;

    readonly AddressPeers peers = new(members, outbox);
    readonly SortedDictionary<Ipv4, AddressState> addresses = [];
    readonly List<RequestId> handovers = [];
    ImmutableArray<AddressClaim> reported = [];
    Instant listensUntil, isolatedUntil, nextBeat, lastRun;
    Instant? stoppingSince, cordonedSince, wakesAt;
    ulong takeovers, timer;
    bool isSynced, isDirty, hasLeft;

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.AddressReport];

    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.AddressesDue];

    public ReadOnlySpan<Type> Questions => new[] { typeof(ListAddresses), typeof(HandOverAddresses) };

    ReachMeter Reach => field ??= new(members, slots, voters, peers.Replies);
    AddressNeeds Needs => field ??= new(members, Reach, writer);
    bool IsActive => addresses.Count > 0;

    Member Self => members.Find(members.Self)!;

    public void OnSynced(Turn turn)
    {
        isSynced = true;
        if (members.All.Length > 1 || members.Missed > 0) listensUntil = turn.Monotonic + peers.Timeout;
        if (slots.Objects.Find(FloatingPool.Name) is not null) Run(turn);
    }

    public void OnRow(in RowChange change, Turn turn) => isDirty |= change.Kind == RowKind.Object
        && (IsActive ? slots.Objects.Find(change.Uid)?.Name.Kind is NodeKind.Kind or FloatingPoolKind.Kind
            : slots.Objects.Find(change.Uid)?.Name == FloatingPool.Name);

    /// <summary>A member that was cut off may have drawn the addresses' traffic to itself.</summary>
    public void OnMember(in MemberChange change, Turn turn)
    {
        if (change.Node == members.Self && stoppingSince is null && change.After is { IsShuttingDown: true }) OnStop(turn);
        if (change is not { Before.State: MemberState.Dead, After.IsLive: true }) return;
        foreach (var state in addresses.Values) AnnounceAgain(state, turn.Monotonic);
    }

    public void OnReport(PodReport report, Turn turn)
    {
        if (report is AddressOverheard overheard) OnOverheard(overheard, turn);
        if (report is not AddressesChecked found) return;
        foreach (var check in found.Addresses)
        {
            if (!addresses.TryGetValue(check.Address, out var state)) continue;
            // While its link was down, this node heard no holder.
            if (state.Check is { Obstacle.Length: > 0 } && check.Obstacle.Length == 0) ListenFor(peers.Timeout, turn.Monotonic);
            state.Check = check;
        }
        isDirty = true;
    }

    public void OnMessage(in Message message, Turn turn)
    {
        var report = Codec.Read<AddressReport>(message.Body);
        if (!peers.Take(message.Sender, report, turn.Monotonic)) return;
        foreach (var state in addresses.Values)
            if (state.Holding?.Rival == message.Sender) state.Holding = state.Holding with { Rival = null };
        // Before this node lets go of anything, so that the winner learns that it had a rival.
        if (report.WantsReply) peers.Send(message.From, reported, wantsReply: false, turn);
        foreach (var claim in report.Claims)
            if (addresses.TryGetValue(claim.Address, out var state)) AnnounceAgain(state, turn.Monotonic);
        if (IsActive) Decide(turn);
    }

    public void OnTimer(NodeTimer due, Turn turn)
    {
        if (due.Epoch != timer) return;
        wakesAt = null;
        Run(turn);
    }

    public void OnQuestion(RequestId id, Request question, Turn turn)
    {
        if (question is HandOverAddresses && !reported.IsEmpty && members.Live.Length > 1) handovers.Add(id);
        else turn.Reply(id, List(turn.Monotonic));
    }

    public void OnSettled(Turn turn)
    {
        if (isDirty && isSynced) Run(turn);
    }

    public void OnStop(Turn turn)
    {
        stoppingSince ??= turn.Monotonic;
        if (IsActive) Decide(turn);
    }

    public void OnLeave(Turn turn)
    {
        hasLeft = true;
        if (IsActive) Decide(turn);
    }

    public void CheckHealth(List<HealthProblem> problems, Now now)
    {
        foreach (var state in addresses.Values)
            if ((state.VacantSince is null || peers.Position < Reporters && !Self.IsWitness)
                && state.ProblemSince(now.Monotonic - ProblemDelay, Self.Name) is { } problem) problems.Add(problem);
    }

    void OnOverheard(AddressOverheard overheard, Turn turn)
    {
        if (!addresses.TryGetValue(overheard.Address, out var state)) return;
        var hasQuorum = state.Reach.HasQuorum;
        if (AddressTag.Read(overheard.Address, overheard.Tag.Span) is not var (node, claim))
        {
            // Whoever that is will not yield, so the side without the voters has to.
            if (hasQuorum || peers.HolderOf(overheard.Address) is not null) return;
            state.LeftToStrangerUntil = turn.Monotonic + StrangerTimeout;
        }
        else
        {
            if (node == members.Self) return;
            var isKnown = (members.Find(node) ?? members.Former?.Find(node)) is not null;
            if ((isKnown || !hasQuorum) && !peers.Overhear(node, claim, turn.Monotonic)) return;
            if (state.Holding is { } holding) state.Holding = holding with { Rival = node };
        }
        isDirty |= state.Holding is not null;
    }

    AddressesListed List(Instant now) => new([.. addresses.Select(one => new AddressStatus(
        one.Key, one.Value.Holding is not null ? Self.Name : peers.HolderOf(one.Key) is { } other ? members.NameOf(other.Node) : "",
        one.Value.ProblemSince(now - 2 * Interval, Self.Name)?.Message ?? "")
    {
        IsAboutToMove = one.Value.Holding is not null && members.Live.Length > 1 && now < cordonedSince + CordonDelay + HandoverTimeout,
    })]);

    void Run(Turn turn)
    {
        isDirty = false;
        if (!IsActive) lastRun = turn.Monotonic;
        var view = views.Build(turn.Now, ViewScope.NetworkPods);
        Needs.Update(view, turn);
        cordonedSince = slots.SettingsOf(members.Self).Unschedulable ? cordonedSince ?? turn.Monotonic : null;
        Ipv4[] unused = [.. addresses.Keys.Except(Needs.All.Select(need => need.Address))];
        foreach (var address in unused) addresses.Remove(address);
        foreach (var need in Needs.All)
            if (!addresses.TryAdd(need.Address, new AddressState(need))) addresses[need.Address].Need = need;
        foreach (var (address, state) in addresses) state.Reach = Reach.Measure(address, view, turn.Monotonic);
        if (IsActive || unused.Length > 0) Decide(turn);
    }

    void Decide(Turn turn)
    {
        var now = turn.Monotonic;
        NoticeStall(now);
        peers.Expire(now);
        Instant? next = null;
        foreach (var state in addresses.Values)
            if (Decide(state, turn) is { } due && !(next <= due)) next = due;

        ImmutableArray<AddressClaim> claims = [.. addresses.Values.Where(one => one.Holding is not null).Select(one => ClaimOf(one, now))];
        var (isNews, isBeat) = (!claims.SequenceEqual(reported), now >= nextBeat);
        reported = claims;
        if (isBeat) nextBeat = now + Interval;

        // A node that holds nothing reports too while it must know whom it reaches.
        var mustAsk = peers.WatchesRival || peers.Replies.IsWaiting || addresses.Values.Any(one => one.WantedSince is not null);
        if (isNews || isBeat && (!claims.IsEmpty || mustAsk)) peers.Report(claims, isNews, turn);
        if (isNews || isBeat || !IsActive)
            turn.Signal(new HoldAddresses(Orders(now), Ipv4.TryParse(Self.Address.Host)));
        if (claims.IsEmpty || now >= stoppingSince + HandoverTimeout)
        {
            foreach (var id in handovers) turn.Reply(id, List(now));
            handovers.Clear();
        }
        if (IsActive) WakeAt(new[] { nextBeat, next, peers.NextExpiry }.Min()!.Value, turn);
    }

    /// <returns>When this node will take the address, unless something changes; null for never.</returns>
    Instant? Decide(AddressState state, Turn turn)
    {
        var (now, address) = (turn.Monotonic, state.Need.Address);
        var other = peers.HolderOf(address);
        state.Epoch = Math.Max(state.Epoch, other?.Claim.Epoch ?? 0);
        if (state.Reach.HasQuorum) state.LeftToStrangerUntil = default;
        if (state.Holding is not null) Defend(state, other, turn);
        var isWanted = state.Holding is null && state.Obstacle.Length == 0 && stoppingSince is null && !hasLeft
            && now >= state.LeftToStrangerUntil && (other is not { } holder || ClaimOf(state, now).CompareSuitability(holder.Claim) < 0);
        state.WantedSince = isWanted ? state.WantedSince ?? now : null;
        var due = (other is null && listensUntil > state.WantedSince ? listensUntil : state.WantedSince)
            + DelayOf(state, other?.Claim, now);
        if (now >= due)
        {
            (state.Holding, state.WantedSince, due) = (new Holding(++state.Epoch, now, ++takeovers), null, null);
            turn.Note(new NodeNote(NoteLevel.Information, "FloatingAddressTaken", $"{address}", "this node holds it"));
        }
        state.VacantSince = state.Holding is null && other is null ? state.VacantSince ?? now : null;
        state.UnmetSince = state.Holding is not null && !state.Need.Unmet.IsEmpty ? state.UnmetSince ?? now : null;
        return due;
    }

    /// <summary>Lets go of an address that this node holds, if it must.</summary>
    void Defend(AddressState state, OtherClaim? other, Turn turn)
    {
        var now = turn.Monotonic;
        if (now - state.Holding!.Since > 2 * Interval && now - peers.LastHeard > 2 * Interval) isolatedUntil = now + IsolationMemory;
        var hasRival = peers.IsOverheard(state.Need.Address);
        if (state.HasRival && !hasRival) AnnounceAgain(state, now);
        state.HasRival = hasRival;

        var isOutranked = other is { } rival && rival.Claim.Outranks(rival.Node, ClaimOf(state, now), members.Self);
        state.OutrankedSince = isOutranked ? state.OutrankedSince ?? now : null;

        // Nobody replies to ARP, so a claim may be stale. Two holders cannot both hear a better one for this long, and so both yield.
        var isBeaten = isOutranked && (other!.Value.OverheardAt is not { } at || at - state.OutrankedSince >= 2 * Interval);
        if (hasLeft) Release(state, "this node leaves", turn);
        else if (state.Obstacle.Length > 0) Release(state, state.Obstacle, turn);
        else if (isBeaten) Release(state, $"{members.NameOf(other!.Value.Node)} holds it now", turn);
        else if (now < state.LeftToStrangerUntil) Release(state, "this node is cut off, and another machine announces it", turn);
    }

    ImmutableArray<AddressOrder> Orders(Instant now)
    {
        var mayBePartitioned = !reported.IsEmpty && peers.MayBePartitioned(now);
        return [.. addresses.Select(one => one.Value.Holding is not { } holding
            ? new AddressOrder(one.Key, 0)
            : new AddressOrder(one.Key, holding.Takeover)
            {
                Tag = AddressTag.Write(members.Self, ClaimOf(one.Value, now)),
                IsContested = mayBePartitioned || holding.Rival is not null,
            })];
    }

    TimeSpan DelayOf(AddressState state, AddressClaim? holder, Instant now)
    {
        var position = peers.Position;
        var turns = Math.Min(position, 2 + int.Log2(position)) + (PenaltyOf(state, now) > 0 ? 3 : 0);
        if (holder is { } claim && claim.IsDecidedByReach(ClaimOf(state, now)))
            return turns * Stagger + (claim.Reach.HasQuorum && !state.Reach.HasQuorum ? MinorityDelay : ReachDelay);
        // Nodes learn of a pod or a Service at different moments, so a holder may only seem to lack it.
        var mayPass = holder is { Penalty: >= Penalties.UnmetNeed and < Penalties.Failing };
        return turns * Stagger + (mayPass ? Interval : TimeSpan.Zero);
    }

    /// <summary>After a pause, reports may be unread. After a long one, another node has this one's addresses.</summary>
    void NoticeStall(Instant now)
    {
        var pause = now - lastRun;
        lastRun = now;
        if (pause <= 2 * Interval || members.Live.Length == 1) return;
        ListenFor(2 * Interval, now);
        if (pause < peers.Timeout) return;
        foreach (var state in addresses.Values) state.Holding = null;
    }

    void ListenFor(TimeSpan time, Instant now)
    {
        if (listensUntil < now + time) listensUntil = now + time;
    }

    /// <summary>Just after a takeover, the old holder's reports are still on their way.</summary>
    void AnnounceAgain(AddressState state, Instant now)
    {
        if (state.Holding is { } holding && now - holding.Since > Interval) state.Holding = holding with { Takeover = ++takeovers };
    }

    static void Release(AddressState state, string why, Turn turn)
    {
        state.Holding = null;
        state.OutrankedSince = null;
        turn.Note(new NodeNote(NoteLevel.Information, "FloatingAddressReleased", $"{state.Need.Address}", why));
    }

    int PenaltyOf(AddressState state, Instant now)
    {
        var isCordoned = now >= cordonedSince + (state.Holding is null ? TimeSpan.Zero : CordonDelay);
        return state.Penalty + (isCordoned ? Penalties.Cordoned : 0) + (stoppingSince is null ? 0 : Penalties.Stopping);
    }

    AddressClaim ClaimOf(AddressState state, Instant now) =>
        new(state.Need.Address, state.Holding?.Epoch ?? 0, PenaltyOf(state, now), now < isolatedUntil) { Reach = state.Reach };

    void WakeAt(Instant at, Turn turn)
    {
        if (wakesAt <= at) return;
        wakesAt = at;
        turn.Wake(new NodeTimer(NodeTimerKind.AddressesDue, Epoch: ++timer), at - turn.Monotonic);
    }
}
