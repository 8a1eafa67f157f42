using Gossip.Core.Leases;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Locks;

/// <summary>
/// This node's vote on locks. A lock is a lease (<see cref="Voter"/>) that is granted only with a token above the lock's earlier ones.
/// Any two majorities share a voter, so tokens only grow. (protocols/locks.md)
/// </summary>
/// <remarks>Inputs: <see cref="LockRequest"/>, <see cref="LockRelease"/>. Outputs: <see cref="LockResponse"/>.</remarks>
/// <param name="wasAlone">Its intact data shows that it never met another node, so its earlier locks ended with its process.</param>
sealed class LockVoter(
    Voter voter, VoterBook voters, IMemberList members, FencingEpochs epochs, GrantRecovery recovery, HolderWatch watch, Outbox outbox,
    EndedClaims ended, bool wasAlone) : INodePart
{
    /// <summary>Locks share these counters, so a released lock leaves nothing. Sharing one only costs an occasional retry.</summary>
    const int Counters = 256;

    long[]? tokens;
    long ceiling, highest;
    VoterList? readUnder;
    bool isReading;

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.LockRequest, MessageKind.LockRelease];

    public void OnMessage(in Message message, Turn turn)
    {
        if (message.Kind == MessageKind.LockRelease)
        {
            voter.ReleaseLock(message.Sender, Codec.Read<LockRelease>(message.Body).Claim.Run);
            return;
        }
        var request = Codec.Read<LockRequest>(message.Body);
        var response = Decide(request, message.Sender, new LockResponse(request.Claim, request.Number, LockVerdict.NotReady, 0), turn);
        outbox.Send(message.From, response with { HighestToken = Math.Max(highest, ceiling) }, turn);
    }

    LockResponse Decide(in LockRequest request, NodeId sender, LockResponse notReady, Turn turn)
    {
        var now = turn.Monotonic;
        if (voters.List is not { } list || !list.Has(members.Self) || list.Version != request.List) return notReady;
        // At a process's first request, whatever the verdict, so that a standby does not wait for the disk when its turn comes.
        var isRecorded = request.Step == LockStep.Query || recovery.TryRecord(sender, request.Claim, turn);
        if (request.FastFailover) watch.Add(sender, request.Claim.Process, turn);
        if (now < voter.SilentUntil && !recovery.IsRecovered(list) && !(wasAlone && list.Ids.Length == 1))
            return notReady with { Verdict = LockVerdict.Silent, Remaining = voter.SilentUntil - now };
        // A host that hears the others refutes its death at once. One that does not could never use the lock.
        if (request.Step == LockStep.Acquire && members.Find(sender) is { State: MemberState.Dead }) return notReady;
        // Also while the lock is held, so that waiters start a new epoch before the handover.
        var knowsCeiling = request.Step == LockStep.Acquire && KnowsCeiling(list, turn);
        var lease = new LeaseAsk(0, request.Claim.Run, request.List, request.Claim.Lock);
        ReleaseEnded(sender, lease, now);
        // A copied grant may have been released long ago. It need not block a renewal, which counts only while the hold is unbroken.
        if (voter.OtherHolder(sender, lease, now) is { } other
            && (request.Step != LockStep.Renew || voter.HasGranted(other.Holder, other.Run, now)))
            return notReady with
            {
                Verdict = LockVerdict.Held,
                Holder = other.Holder,
                HolderAttempt = LockClaim.Of(other.Run).Attempt,
                Remaining = other.Until - now,
            };
        if (request.Step == LockStep.Query) return notReady with { Verdict = LockVerdict.Granted };
        ref var token = ref (tokens ??= new long[Counters])[request.Claim.Lock % Counters];
        if (request.Step == LockStep.Acquire)
        {
            if (!knowsCeiling) return notReady;
            var isRepeated = request.Token > ceiling && voter.HasGranted(sender, lease.Run, now);
            if (!isRepeated && request.Token <= Math.Max(token, ceiling)) return notReady with { Verdict = LockVerdict.TokenTooLow };
        }
        if (!isRecorded || !voter.TryGrantLock(sender, lease, request.Step == LockStep.Renew, request.FastFailover, now)) return notReady;
        // A new token exceeds those of earlier starts and voter lists.
        Check.That(request.Step != LockStep.Acquire || (ReferenceEquals(readUnder, list) && request.Token > ceiling));
        token = Math.Max(token, request.Token);
        highest = Math.Max(highest, token);
        return notReady with { Verdict = LockVerdict.Granted };
    }

    void ReleaseEnded(NodeId sender, in LeaseAsk lease, Instant now)
    {
        while (voter.OtherHolder(sender, lease, now) is { } grant && ended.Contains(grant.Holder, LockClaim.Of(grant.Run), now))
            voter.ReleaseLock(grant.Holder, grant.Run);
    }

    /// <summary>The counters say nothing of what was granted before this start, or under a list without this voter.</summary>
    bool KnowsCeiling(VoterList list, Turn turn)
    {
        if (ReferenceEquals(readUnder, list)) return true;
        if (isReading) return false;
        isReading = true;
        epochs.ReadCeiling(turn, read =>
        {
            isReading = false;
            if (read is { } stored) (ceiling, readUnder) = (Math.Max(ceiling, stored), list);
        });
        return false;
    }
}
