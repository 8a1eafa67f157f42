using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Locks;

/// <summary>
/// While the voters change, the copy of a grant can miss its release. A live holder repeats the release when a waiter asks. One that exits
/// tells every node which of its claims have ended, because any of them may be the next voter.
/// </summary>
sealed class EndedClaims(NodeConfig config, OwnClaims own, IMemberList members, Outbox outbox) : INodePart, IMemberObserver
{
    readonly List<(NodeId Node, ClaimsEnded Claims, Instant Until)> reports = [];

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.ClaimsEnded];

    public bool Contains(NodeId node, LockClaim claim, Instant now)
    {
        foreach (var report in reports)
            if (report.Node == node && now < report.Until && report.Claims.Covers(claim)) return true;
        return false;
    }

    public void OnMember(in MemberChange change, Turn turn)
    {
        if (change.Node != members.Self || change is not { Before.IsLive: true, After.IsLive: false }) return;
        if (own.Ended() is not { } ended) return;
        foreach (var member in members.Live) outbox.Send(member.Address, ended, turn);
    }

    public void OnMessage(in Message message, Turn turn)
    {
        var now = turn.Monotonic;
        reports.RemoveAll(report => report.Until <= now);
        reports.Add((message.Sender, Codec.Read<ClaimsEnded>(message.Body), now + config.Timings.LeaseTerm));
    }
}
