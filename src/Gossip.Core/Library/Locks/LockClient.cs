using Gossip.Core.Leases;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Locks;

/// <summary>
/// Acquires, renews and releases locks for this node. One round trip to a majority of the voters acquires a free lock. A node that waits
/// queues at the holder, which passes the queue on with its release, and it polls in case that fails. (protocols/locks.md)
/// </summary>
/// <remarks>
/// Inputs: <see cref="LockResponse"/>, <see cref="LockWait"/>, <see cref="LockFreed"/>, the timer LockDue. Outputs: the last two,
/// <see cref="LockRequest"/>, <see cref="LockRelease"/>.
/// </remarks>
sealed class LockClient(
    NodeConfig config, LeaseHolder leases, VoterBook voters, IMemberList members, FencingEpochs epochs, LockPeers peers,
    LockLookups lookups, OwnClaims claims, Outbox outbox) : INodePart, IMemberObserver
{
    /// <summary>How long the voters may decide nothing before a ticket that does not wait fails, and the log says why.</summary>
    static readonly TimeSpan DecisionTimeout = TimeSpan.FromSeconds(10);

    static readonly TimeSpan FirstResend = TimeSpan.FromMilliseconds(50), FirstBackoff = TimeSpan.FromMilliseconds(1);

    /// <summary>For a release that is on its way, or another node that was given its turn.</summary>
    static readonly TimeSpan Handover = TimeSpan.FromMilliseconds(25);

    /// <summary>A node that others miss may be overloaded. Its further locks are checked when they are overdue.</summary>
    const int MaxRechecks = 256;

    readonly TimeSpan term = config.Timings.LeaseTerm;
    readonly Dictionary<ulong, LockLine> lines = []; // looked up, or sorted
    readonly Dictionary<ulong, LockAttempt> attempts = claims.Attempts;
    readonly LockTimers timers = new();
    readonly AttemptWindow window = new();
    readonly TokenProposals tokens = new(epochs);
    readonly TicketFailures failures = new(peers);
    readonly VoterContact contact = new(leases.Term, voters, peers, new Lease(default, default, new Inquiry(members, outbox, default)));

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.LockResponse, MessageKind.LockWait, MessageKind.LockFreed];

    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.LockDue];

    /// <summary>How many locks and claims it keeps state for.</summary>
    public int Count => lines.Count + attempts.Count;

    TimeSpan LostAfter => leases.Term.LostAfter;

    /// <summary>By the clock, so also right after a pause, before the holder has been told of a loss.</summary>
    public bool Holds(LockTicket ticket, Instant now) =>
        ticket is { Status: LockStatus.Held, Attempt: { } number } && StateOf(attempts[number], now) != LeaseState.Lost;

    public bool IsUndecided(LockTicket ticket) => ticket.Status == LockStatus.Waiting
        && lines.TryGetValue(StableHash.Of(ticket.Name), out var line) && line.UndecidedAt == line.LastProgress;

    LeaseState StateOf(LockAttempt attempt, Instant now) => leases.Term.StateOf(attempt.Holder is null ? null : attempt.HeldFrom, now);

    public void Acquire(LockTicket ticket, Turn turn)
    {
        var hash = StableHash.Of(ticket.Name);
        if (!lines.TryGetValue(hash, out var line)) lines.Add(hash, line = new LockLine(hash, turn.Monotonic) { Due = turn.Monotonic });
        if (!ticket.Waits && line.Attempt?.Holder is not null)
        {
            ticket.Become(LockStatus.Busy, turn);
            return;
        }
        ticket.Place = line.Waiters.AddLast(ticket);
        if (!ticket.Waits && line.Attempt is null) (line.Due, line.Blocker) = (turn.Monotonic, null);
        Advance(line, turn);
    }

    /// <summary>Ends a hold or a wait.</summary>
    public void Release(LockTicket ticket, Turn turn)
    {
        var line = lines.GetValueOrDefault(StableHash.Of(ticket.Name));
        if (ticket.Status == LockStatus.Waiting && line is not null) ticket.Why = peers.Describe(line);
        ticket.Status = LockStatus.Released;
        ticket.Place?.List?.Remove(ticket.Place);
        if (ticket.Attempt is { } number && attempts.TryGetValue(number, out var hold))
        {
            End(hold, turn);
            if (line is not null && line.Attempt == hold) PassOn(line, hold.Token, turn);
        }
        if (line is not null) Advance(line, turn);
    }

    public void OnTimer(NodeTimer timer, Turn turn) => timers.OnTimer(timer, (hash, later) =>
    {
        if (!lines.TryGetValue(hash, out var line)) return;
        timers.Cancel(line);
        Advance(line, later);
    }, turn);

    public void OnSettled(Turn turn)
    {
        while (window.Next() is { } line)
            if (line.Attempt is null && lines.GetValueOrDefault(line.Hash) == line) Retry(line, turn);
    }

    public void OnMessage(in Message message, Turn turn)
    {
        if (message.Kind == MessageKind.LockResponse) OnResponse(Codec.Read<LockResponse>(message.Body), message.Sender, turn);
        else if (message.Kind == MessageKind.LockWait) OnWait(Codec.Read<LockWait>(message.Body).Claim, message.Sender, turn);
        else OnFreed(Codec.Read<LockFreed>(message.Body), turn);
    }

    /// <summary>A holder that has restarted may release its locks. With fast failover, the voters do so for a dead one.</summary>
    public void OnMember(in MemberChange change, Turn turn)
    {
        if (change is not { Before: { } before, After: { } after } || lines.Count == 0) return;
        if (after.Id == members.Self && after.Incarnation != before.Incarnation) RenewNow(turn);
        if (after.Incarnation.Boot > before.Incarnation.Boot) RetryNow(line => line.Blocker?.Node == after.Id, turn);
        else if (before.IsLive && after.State == MemberState.Dead) RetryNow(line => line.WantsFastFailover, turn);
    }

    /// <summary>Others have missed this node. If its clock stood still meanwhile, only the voters can tell that a lease is over.</summary>
    void RenewNow(Turn turn)
    {
        foreach (var line in Lines(line => line.Attempt?.Holder is not null).Take(MaxRechecks)) Request(line, turn);
    }

    void RetryNow(Func<LockLine, bool> matches, Turn turn)
    {
        foreach (var line in Lines(matches))
        {
            line.Failures = 0;
            Retry(line, turn);
        }
    }

    void Retry(LockLine line, Turn turn)
    {
        line.Due = turn.Monotonic;
        Advance(line, turn);
    }

    /// <summary>That voter may take this process for dead, and end its grants.</summary>
    public void OnWatchClosed(NodeId voter, Turn turn)
    {
        foreach (var line in Lines(line => line.Attempt is { FastFailover: true }))
        {
            if (line.Attempt is not { } hold || !hold.Grants.Revoke(voter) || hold.Holder is null) continue;
            if (hold.Grants.From(voters.List) is { } from) hold.HeldFrom = from;
            else Lose(line, hold, $"a proxy closed its connection with the voter {members.NameOf(voter)}", turn);
            Advance(line, turn);
        }
    }

    LockLine[] Lines(Func<LockLine, bool> matches) => [.. lines.Values.Where(matches).OrderBy(line => line.Hash)];

    void Lose(LockLine line, LockAttempt hold, string why, Turn turn)
    {
        leases.Shared.Remove(hold.Grants);
        line.Attempt = null;
        line.Due = line.LastProgress = turn.Monotonic;
        hold.Holder!.Why = why;
        hold.Holder.Become(LockStatus.Lost, turn);
    }

    /// <summary>Does what is due for a lock, and sets its timer.</summary>
    void Advance(LockLine line, Turn turn)
    {
        var now = turn.Monotonic;
        if (line.Attempt is { } hold && StateOf(hold, now) == LeaseState.Lost)
        {
            contact.OnLapse(now);
            Lose(line, hold, peers.WhyNoDecision(), turn);
        }
        if (line.Attempt?.Holder is null && now >= line.LastProgress + DecisionTimeout) failures.ReportNoDecision(line, turn);
        if (lines.GetValueOrDefault(line.Hash) != line) return; // A callback has released it.
        if (line.Attempt is { Holder: null } open && IsFutile(line, open, now)) Fail(line, open, turn);
        if (line is { Attempt: null, Waiters.Count: 0 } && (now >= line.Due || line.Failures > 0)) Remove(line, turn);
        if (lines.GetValueOrDefault(line.Hash) != line) return;
        if (line.Attempt is { Grants.Shared: not null } shared && StateOf(shared, now) == LeaseState.Held) return;
        if (now >= line.Due) Request(line, turn);
        var next = line.Attempt is { Holder: not null } held && held.HeldFrom + LostAfter < line.Due ? held.HeldFrom + LostAfter : line.Due;
        timers.Set(line, next, turn);
    }

    bool IsFutile(LockLine line, LockAttempt open, Instant now) =>
        line.Waiters.Count == 0 || !ReferenceEquals(open.List, voters.List) || contact.IsLost(now)
        || (now >= line.Due && open.Rejections.Count > 0);

    void Remove(LockLine line, Turn turn)
    {
        lines.Remove(line.Hash);
        timers.Cancel(line);
        peers.WakeOthers(line, turn);
    }

    /// <summary>Begins an attempt, repeats its request, or renews a hold.</summary>
    void Request(LockLine line, Turn turn)
    {
        var now = turn.Monotonic;
        if (line.Attempt is { Holder: null }) line.Failures++;
        var resend = line.Attempt?.Holder is null ? Doubled(FirstResend, line.Failures, term / 10) : leases.Term.RetryAfter;
        line.Due = now + Timeouts.For(peers.RoundTrip, resend) + timers.CrowdWait;
        line.IsQueued = false;
        if (voters.List is not { } list)
        {
            line.Due = now + (5 * FirstResend);
            return;
        }
        if (line.Attempt is null && contact.IsLost(now))
        {
            line.Due = now + leases.Term.RetryAfter + timers.ExtraWait(line);
            contact.Probe(list, turn);
            return;
        }
        if (line.Attempt is null)
        {
            if (!window.HasRoomFor(line)) return;
            if (tokens.Next(line) is not { } token)
            {
                tokens.AwaitEpoch(line, Retry, turn);
                return;
            }
            contact.OnAttempt(now);
            var claim = claims.Next(line.Hash);
            var grants = new Lease(claim.Run, now, new Inquiry(members, outbox, term));
            line.Attempt = new LockAttempt(claim, token, list, grants) { FastFailover = line.WantsFastFailover };
            attempts.Add(claim.Attempt, line.Attempt);
            window.OnBegun(line.Attempt);
        }
        var attempt = line.Attempt;
        attempt.Grants.Asked(++attempt.Requests, now, list.Version);
        var step = attempt.Holder is null ? LockStep.Acquire : LockStep.Renew;
        peers.Request(new LockRequest(attempt.Claim, step, attempt.Requests, list.Version, attempt.Token), attempt.FastFailover, turn);
    }

    void OnResponse(in LockResponse response, NodeId voter, Turn turn)
    {
        tokens.Observe(response.HighestToken);
        if (VoterContact.IsProbe(response.Claim))
        {
            if (contact.OnProbeResponse(response.Number, voter, turn.Monotonic)) RetryNow(line => line.Attempt is null, turn);
            return;
        }
        if (!lines.TryGetValue(response.Claim.Lock, out var line) || line.Attempt is not { } attempt || attempt.Claim != response.Claim)
        {
            lookups.OnResponse(response, voter, turn);
            return;
        }
        if (attempt.Holder is null && attempt.CountResponse(voter) == attempt.List.Majority)
            contact.OnMajority(attempt.Grants.Since, turn.Monotonic);
        if (response.Verdict == LockVerdict.Granted)
        {
            attempt.Grants.TryGrant(response.Number, voter);
            OnGranted(line, attempt, turn);
        }
        else if (attempt.Holder is null && !attempt.Rejections.Exists(one => one.Voter == voter))
        {
            attempt.Rejections.Add((voter, response));
            var possible = attempt.List.Ids.Count(id => peers.CanRespond(id) && !attempt.Rejections.Exists(one => one.Voter == id));
            if (possible < attempt.List.Majority) Fail(line, attempt, turn);
        }
        else if (attempt.Holder is not null && attempt.IsOvertaken(voter, response, voters.List))
            Lose(line, attempt, $"the voters have granted it to {members.NameOf(response.Holder)}", turn);
        Advance(line, turn);
    }

    void OnGranted(LockLine line, LockAttempt attempt, Turn turn)
    {
        var now = turn.Monotonic;
        if (attempt.Grants.From(voters.List) is not { } from || now >= from + LostAfter) return;
        if (attempt.Holder is not null)
        {
            // After a lapse another node may have held the lock, and this token is stale.
            if (from <= attempt.HeldFrom || StateOf(attempt, now) == LeaseState.Lost) return;
            // Overlapping renewals could keep the lock on a host whose other requests all time out.
            if (contact.IsLate(from, now) && members.Find(members.Self)!.Capacity.IsNetworkSlow) return;
            (attempt.HeldFrom, line.Due) = (from, from + leases.Term.OverdueAfter);
            attempt.Grants.Review ??= later =>
            {
                OnGranted(line, attempt, later);
                if (attempt.FastFailover) peers.RenewCopies(attempt, leases.Term, later);
                Advance(line, later);
            };
            leases.Shared.Add(attempt.Grants, turn);
            return;
        }
        if (!ReferenceEquals(attempt.List, voters.List) || contact.IsLost(now) || line.Waiters.First?.Value is not { } first) return;
        Check.That(line.Attempt == attempt && first.Attempt is null); // One holder for a lock, and one token for a holder.
        line.Waiters.RemoveFirst();
        (attempt.Holder, attempt.HeldFrom, first.Attempt, first.Token) = (first, from, attempt.Claim.Attempt, attempt.Token);
        (line.Due, line.Failures, line.Blocker) = (from + leases.Term.RenewAfter, 0, null);
        line.StaleTokens = line.TurnRetries = 0;
        window.OnDecided(attempt);
        failures.Reject(line, LockStatus.Busy, turn);
        first.Become(LockStatus.Held, turn);
    }

    /// <summary>Returns the grants of an attempt without a majority, and decides when to try again.</summary>
    void Fail(LockLine line, LockAttempt attempt, Turn turn)
    {
        var now = turn.Monotonic;
        Check.That(attempt.Holder is null); // Or the voters would free a lock that is in use.
        End(attempt, turn);
        (line.Attempt, line.Failures) = (null, line.Failures + 1);
        var isStale = attempt.Rejections.Exists(one => one.Response.Verdict == LockVerdict.TokenTooLow);
        line.StaleTokens = isStale ? line.StaleTokens + 1 : 0;
        // The voters decide again, as after a change of their list, so the back-off starts over.
        if (line.Blocker is null && (line.StaleTokens == 1 || attempt.LikelyHolder is not null)) line.Failures = 1;
        if (line.TurnRetries > 0)
        {
            // The attempt has met the last holder's grants, or another waiter's poll.
            line.TurnRetries--;
            line.Due = now;
            return;
        }
        peers.WakeOthers(line, turn);
        line.Due = now + Backoff(line) + timers.ExtraWait(line);
        foreach (var (_, silent) in attempt.Rejections.Where(one => one.Response.Verdict == LockVerdict.Silent))
            if (now + silent.Remaining > line.LastProgress) line.LastProgress = now + silent.Remaining;
        if (attempt.LikelyHolder is not { } held)
        {
            line.Blocker = null;
            if (line.Failures <= 3 && attempt.Rejections.TrueForAll(one => one.Response.Verdict == LockVerdict.TokenTooLow)) line.Due = now;
            return;
        }
        foreach (var (_, other) in attempt.Rejections.Where(one => one.Response.Verdict == LockVerdict.Held)
            .DistinctBy(one => one.Response.HolderAttempt))
            peers.Send(other.Holder, new LockWait(new LockClaim(line.Hash, other.HolderAttempt)), turn);
        if (line.Blocker?.Attempt != held.HolderAttempt) line.Blocker = (held.Holder, held.HolderAttempt, now);
        line.LastProgress = now;
        var poll = Doubled(HandoverTo(held.Holder), line.Failures - 1, term / 5) + Backoff(line);
        line.Due = now + (held.Remaining < poll ? held.Remaining + FirstBackoff : poll);
        if (now >= line.Blocker!.Value.Since + Handover) failures.Reject(line, LockStatus.Busy, turn);
        else if (line.Waiters.Any(waiter => !waiter.Waits)) line.Due = now + Handover;
    }

    void End(LockAttempt attempt, Turn turn)
    {
        attempts.Remove(attempt.Claim.Attempt);
        window.OnDecided(attempt);
        leases.Shared.Remove(attempt.Grants);
        peers.SendToVoters(new LockRelease(attempt.Claim), turn);
    }

    /// <summary>Gives the next turn to a node that waits, so that a busy loop here cannot starve it.</summary>
    void PassOn(LockLine line, long token, Turn turn)
    {
        (line.Attempt, line.Due, line.LastProgress) = (null, turn.Monotonic, turn.Monotonic);
        line.OtherNodes.RemoveAll(node => node == members.Self || !peers.CanRespond(node));
        if (line.OtherNodes is not [var next, .. var rest]) return;
        peers.Send(next, new LockFreed(line.Hash, token, [.. rest, members.Self]), turn);
        var round = line.OtherNodes.Sum(node => HandoverTo(node).Ticks);
        line.Due += TimeSpan.FromTicks(Math.Min(round, (term / 5).Ticks));
        line.OtherNodes.Clear();
        line.IsQueued = true;
    }

    /// <summary>How long a node may need to hear of its turn and reach the voters. An earlier poll would take the turn from it.</summary>
    TimeSpan HandoverTo(NodeId node) => Timeouts.For(members.RoundTrip(node) + peers.RoundTrip, Handover);

    void OnWait(LockClaim claim, NodeId waiter, Turn turn)
    {
        if (!claims.Knows(claim)) return;
        var hasEnded = !attempts.ContainsKey(claim.Attempt);
        if (hasEnded) peers.SendToVoters(new LockRelease(claim), turn);

        // A far waiter always names a hold that has ended. It queues behind this node's next one.
        if (lines.TryGetValue(claim.Lock, out var line) && (line.Attempt is not null || line.IsQueued)) line.Enqueue(waiter);
        else if (hasEnded) peers.Send(waiter, new LockFreed(claim.Lock, 0, []), turn);
    }

    void OnFreed(in LockFreed freed, Turn turn)
    {
        tokens.Observe(freed.Token);
        if (!lines.TryGetValue(freed.Lock, out var line) || line is { Attempt: null, Waiters.Count: 0 })
        {
            if (freed.Token > 0 && line is not null) Remove(line, turn);
            if (freed.Waiters is [var next, ..]) peers.Send(next, freed with { Waiters = freed.Waiters[1..] }, turn);
            return;
        }
        foreach (var waiter in freed.Waiters) line.Enqueue(waiter);
        if (freed.Token > 0 && line.Attempt?.Holder is null) line.TurnRetries = 2;
        if (freed.Token > 0) line.Failures = 0;
        if (line.Attempt is not null || (freed.Token == 0 && line.IsQueued)) return;
        var retry = freed.Token > 0 ? turn.Monotonic : turn.Monotonic + Backoff(line);
        if (retry < line.Due) line.Due = retry;
        Advance(line, turn);
    }

    /// <summary>Random, or contenders that have split the votes would do so again.</summary>
    TimeSpan Backoff(LockLine line) => Timeouts.For(peers.RoundTrip / 2, Doubled(FirstBackoff, line.Failures, term / 60))
        * (0.5 + claims.Jitter);

    static TimeSpan Doubled(TimeSpan first, int times, TimeSpan max) =>
        TimeSpan.FromTicks(Math.Min(first.Ticks << Math.Clamp(times, 0, 20), max.Ticks));
}
