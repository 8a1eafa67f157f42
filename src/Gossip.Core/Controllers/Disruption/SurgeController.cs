using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Disruption;

/// <summary>
/// Permits second runs one after another, so that moves from different nodes together keep to the <see cref="SurgeLimits"/>. The member
/// that has run the longest does this for the whole cluster: a node that joins or keeps restarting never takes over. (protocols/moves.md)
/// </summary>
/// <remarks>Inputs: <see cref="SurgeRequest"/>, members. Outputs: <see cref="EvictionReply"/>.</remarks>
sealed class SurgeController(NodeTimings timings, IMemberList members, SurgeLimits limits, Outbox outbox) : INodePart, IMemberObserver
{
    /// <summary>Permits whose second runs the tables do not show yet, with the time at which they expire.</summary>
    readonly OrderedDictionary<PodRun, Instant> permits = [];
    Instant takesOverAt;

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.SurgeRequest];

    /// <summary>By then the award has been sent for the last time, and its placement has spread.</summary>
    TimeSpan PermitLife => members.Timeout(8 * timings.AuctionWindow) + timings.Comeback;

    public static NodeId NodeOf(IMemberList members) =>
        members.Live.ToArray().Where(member => !member.IsWitness).MinBy(AgeOf)?.Id ?? members.Self;

    public void OnMember(in MemberChange change, Turn turn)
    {
        if (change.Before is not { IsLive: true } before || members.Find(members.Self) is not { } self) return;
        var hasEnded = change.After is not { IsLive: true } after || after.Incarnation.Boot != before.Incarnation.Boot;

        // Its last permits may still be in use.
        if (hasEnded && AgeOf(before).CompareTo(AgeOf(self)) < 0) takesOverAt = turn.Monotonic + PermitLife;
    }

    public void OnMessage(in Message message, Turn turn)
    {
        var request = Codec.Read<SurgeRequest>(message.Body);
        var (verdict, why) = Decide(request, turn);
        outbox.Send(message.From, new EvictionReply(request.Number, request.Run, verdict, why), turn);
    }

    /// <summary>A boot number is the time of the start.</summary>
    static (ulong, NodeId) AgeOf(Member member) => (member.Incarnation.Boot, member.Id);

    (EvictionVerdict Verdict, string Why) Decide(in SurgeRequest request, Turn turn)
    {
        var now = turn.Monotonic;
        if (NodeOf(members) != members.Self || now < takesOverAt || !members.Authority.MayProceed)
            return (EvictionVerdict.NotYet, "another node has counted moves until a moment ago");

        // A request that is repeated must not count against itself.
        permits.Remove(request.Run);
        foreach (var (run, expiry) in permits.ToArray())
            if (now >= expiry || limits.HasSecondRun(run)) permits.Remove(run);
        var decision = limits.Judge(request.Run, request.IsDrain, permits.Keys, turn.Wall);
        if (decision.Verdict == EvictionVerdict.Granted) permits.Add(request.Run, now + PermitLife);
        Check.That(permits.Keys.DistinctBy(run => run.Pod).Count() == permits.Count); // A slot has at most one move.
        return decision;
    }
}
