using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Locks;

sealed record FindLockHolder(string Name) : DisklessRequest;

/// <param name="Node">Null if nobody holds the lock.</param>
sealed record LockHolderIs(string? Node) : Reply;

/// <summary>Finds the node that a majority of the voters has granted a lock to.</summary>
sealed class LockLookups(VoterBook voters, IMemberList members, LockPeers peers) : INodePart
{
    const uint MaxRounds = 50;

    static readonly TimeSpan Round = TimeSpan.FromMilliseconds(200);

    sealed record Lookup(RequestId Request, LockClaim Claim, uint Number, SortedDictionary<NodeId, NodeId> Holders);

    readonly Dictionary<ulong, Lookup> open = []; // looked up only
    ulong count;

    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.LockLookupDue];

    public ReadOnlySpan<Type> Questions => new[] { typeof(FindLockHolder) };

    public void OnQuestion(RequestId id, Request question, Turn turn) =>
        Send(new Lookup(id, new LockClaim(StableHash.Of(((FindLockHolder)question).Name), ++count), 1, []), turn);

    public void OnTimer(NodeTimer timer, Turn turn)
    {
        if (!open.Remove(timer.Subject, out var lookup)) return;
        if (lookup.Number < MaxRounds) Send(lookup with { Number = lookup.Number + 1, Holders = [] }, turn);
        else turn.Reply(lookup.Request, new Refused(RefusedBecause.Unavailable, peers.WhyNoDecision()));
    }

    public void OnResponse(in LockResponse response, NodeId voter, Turn turn)
    {
        if (!open.TryGetValue(response.Claim.Attempt, out var lookup) || (lookup.Claim, lookup.Number) != (response.Claim, response.Number)
            || response.Verdict is not (LockVerdict.Granted or LockVerdict.Held) || voters.List is not { } list) return;
        var holder = lookup.Holders[voter] = response.Holder;
        if (lookup.Holders.Values.Count(named => named == holder) < list.Majority) return;
        open.Remove(response.Claim.Attempt);
        turn.Reply(lookup.Request, new LockHolderIs(holder == NodeId.None ? null : members.NameOf(holder)));
    }

    void Send(Lookup lookup, Turn turn)
    {
        open.Add(lookup.Claim.Attempt, lookup);
        peers.SendToVoters(new LockRequest(lookup.Claim, LockStep.Query, lookup.Number, voters.List?.Version ?? 0, 0), turn);
        turn.Wake(new NodeTimer(NodeTimerKind.LockLookupDue, lookup.Claim.Attempt), Timeouts.For(peers.RoundTrip, Round));
    }
}
