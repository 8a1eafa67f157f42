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
/// reports, or that it suits better, and the old holder lets go when it hears of that. No majority is needed, so two machines suffice, and
/// each side of a partition has a holder.
/// </summary>
/// <remarks>Messages: <see cref="AddressReport"/>. Timers: AddressesDue. Outputs: <see cref="HoldAddresses"/>.</remarks>
sealed class AddressElection(IMemberList members, SlotTable slots, ViewBuilder views, IRowWriter writer, Outbox outbox)
    : INodePart, IMemberObserver, IRowObserver, IReportObserver
{
    static readonly TimeSpan Interval = AddressPeers.Interval;

    /// <summary>Members take their turns this far apart, so that usually only one takes an address.</summary>
    static readonly TimeSpan Stagger = TimeSpan.FromMilliseconds(100);

    /// <summary>Longer than two holders need to hear of each other after a partition.</summary>
    static readonly TimeSpan IsolationMemory = TimeSpan.FromSeconds(5);

    static readonly TimeSpan HandoverTimeout = TimeSpan.FromSeconds(2), ProblemDelay = TimeSpan.FromSeconds(5);

    /// <summary>Each would publish a condition, so in a large cluster only so many members report an address without a holder.</summary>
    const int Reporters = 8;

    readonly AddressPeers peers = new(members, outbox);
    readonly AddressNeeds needs = new(members, writer);
    readonly SortedDictionary<Ipv4, AddressState> addresses = [];
    readonly List<RequestId> handovers = [];
    ImmutableArray<AddressClaim> reported = [];
    Instant listensUntil, isolatedUntil, nextBeat, lastRun;
    Instant? stoppingSince, wakesAt;
    ulong takeovers, timer;
    bool isSynced, isDirty, isCordoned, hasLeft;

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.AddressReport];

    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.AddressesDue];

    public ReadOnlySpan<Type> Questions => new[] { typeof(ListAddresses), typeof(HandOverAddresses) };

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
        if (change is not { Before.State: MemberState.Dead, After.IsLive: true }) return;
        foreach (var state in addresses.Values) AnnounceAgain(state, turn.Monotonic);
    }

    public void OnReport(PodReport report, Turn turn)
    {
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

    AddressesListed List(Instant now) => new([.. addresses.Select(one => new AddressStatus(
        one.Key, one.Value.Holding is not null ? Self.Name : peers.HolderOf(one.Key) is { } other ? members.NameOf(other.Node) : "",
        one.Value.ProblemSince(now - 2 * Interval, Self.Name)?.Message ?? ""))]);

    void Run(Turn turn)
    {
        isDirty = false;
        if (!IsActive) lastRun = turn.Monotonic;
        needs.Update(views.Build(turn.Now, ViewScope.NetworkPods), turn);
        isCordoned = slots.SettingsOf(members.Self).Unschedulable;
        Ipv4[] unused = [.. addresses.Keys.Except(needs.All.Select(need => need.Address))];
        foreach (var address in unused) addresses.Remove(address);
        foreach (var need in needs.All)
            if (!addresses.TryAdd(need.Address, new AddressState(need))) addresses[need.Address].Need = need;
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
        if (isNews || isBeat && !claims.IsEmpty) peers.Report(claims, isNews, turn);
        if (isNews || isBeat || !IsActive)
            turn.Signal(new HoldAddresses(
                [.. addresses.Select(one => new AddressOrder(one.Key, one.Value.Holding?.Takeover ?? 0))],
                Ipv4.TryParse(Self.Address.Host)));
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
        if (state.Holding is { } holding)
        {
            if (now - holding.Since > 2 * Interval && now - peers.LastHeard > 2 * Interval) isolatedUntil = now + IsolationMemory;
            if (hasLeft) Release(state, "this node leaves", turn);
            else if (state.Obstacle.Length > 0) Release(state, state.Obstacle, turn);
            else if (other is var (node, claim) && claim.RankOf(node).CompareTo(ClaimOf(state, now).RankOf(members.Self)) < 0)
                Release(state, $"{members.NameOf(node)} holds it now", turn);
        }
        var isWanted = state.Holding is null && state.Obstacle.Length == 0 && stoppingSince is null && !hasLeft
            && (other is not { } holder || PenaltyOf(state) < holder.Claim.Penalty);
        state.WantedSince = isWanted ? state.WantedSince ?? now : null;
        var due = (other is null && listensUntil > state.WantedSince ? listensUntil : state.WantedSince) + DelayOf(state, other?.Claim);
        if (now >= due)
        {
            (state.Holding, state.WantedSince, due) = (new Holding(++state.Epoch, now, ++takeovers), null, null);
            turn.Note(new NodeNote(NoteLevel.Information, "FloatingAddressTaken", $"{address}", "this node holds it"));
        }
        state.VacantSince = state.Holding is null && other is null ? state.VacantSince ?? now : null;
        state.UnmetSince = state.Holding is not null && !state.Need.Unmet.IsEmpty ? state.UnmetSince ?? now : null;
        return due;
    }

    TimeSpan DelayOf(AddressState state, AddressClaim? holder)
    {
        var position = peers.Position;
        var turns = Math.Min(position, 2 + int.Log2(position)) + (PenaltyOf(state) > 0 ? 3 : 0);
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
        turn.Note(new NodeNote(NoteLevel.Information, "FloatingAddressReleased", $"{state.Need.Address}", why));
    }

    int PenaltyOf(AddressState state) =>
        state.Penalty + (isCordoned ? Penalties.Cordoned : 0) + (stoppingSince is null ? 0 : Penalties.Stopping);

    AddressClaim ClaimOf(AddressState state, Instant now) =>
        new(state.Need.Address, state.Holding!.Epoch, PenaltyOf(state), now < isolatedUntil);

    void WakeAt(Instant at, Turn turn)
    {
        if (wakesAt <= at) return;
        wakesAt = at;
        turn.Wake(new NodeTimer(NodeTimerKind.AddressesDue, Epoch: ++timer), at - turn.Monotonic);
    }
}
