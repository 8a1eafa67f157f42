using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Membership;

/// <summary>
/// A refused port says that no process listens there, which is known in a second where silence takes many. One
/// refusal may be an old one's echo, so a stream asks again; the second may be a wall's before a healthy process, so
/// others are asked to ask. Who has not answered after two gossip ticks, by any way, is dead.
/// </summary>
/// <remarks>Timers: RefusalEnds.</remarks>
sealed class Refusals(NodeConfig config, Beliefs beliefs, ProbeCycle probe, LocalHealth health)
{
    /// <param name="Number">Of the wait for relays, or 0 while only a stream was asked.</param>
    readonly record struct Refusal(Incarnation Of, ulong Number, Instant Due = default, bool WasReset = false);

    /// <summary>The wait when an established connection was closed as well. Overload closes none, so it adds nothing.</summary>
    static readonly TimeSpan WaitAfterReset = TimeSpan.FromMilliseconds(10);

    readonly Dictionary<NodeId, Refusal> open = [];
    ulong last;

    public void OnRefused(Member member, StreamFailure why, Turn turn)
    {
        if (member.DownPaths != LinkPaths.None) return; // a firewall's, and probes of the link keep causing more
        if (why == StreamFailure.ClosedAndRefused) AskRelays(member, turn, wasReset: true);
        else if (!open.TryGetValue(member.Id, out var refusal) || refusal.Of != member.Incarnation)
        {
            open[member.Id] = new Refusal(member.Incarnation, 0);
            probe.AskByStream(member, turn);
        }
        else if (refusal.Number == 0) AskRelays(member, turn);
    }

    void AskRelays(Member member, Turn turn, bool wasReset = false)
    {
        var wait = Timeouts.For(beliefs.Links.SlowestRoundTrip, config.Timings.GossipInterval) * 2;
        wait += health.LagWith(member.Id);
        if (wasReset) wait = Timeouts.For(beliefs.Links.SlowestRoundTrip, WaitAfterReset);
        open[member.Id] = new Refusal(member.Incarnation, ++last, turn.Monotonic + wait, wasReset);
        probe.AskRelays(member, turn);
        probe.AskByDatagram(member, turn);
        turn.Wake(new NodeTimer(NodeTimerKind.RefusalEnds, member.Id.Value, last), wait);
    }

    public void OnAnswer(NodeId node) => open.Remove(node);

    public void OnEnds(NodeTimer due, Turn turn)
    {
        var node = new NodeId(due.Subject);
        if (!open.TryGetValue(node, out var refusal) || refusal.Number != due.Epoch) return; // it answered
        open.Remove(node);
        if (beliefs.Table.Find(node) is not { IsLive: true } member || member.Incarnation != refusal.Of) return;
        if (health.Stalls(refusal.Due, turn)) AskRelays(member, turn, refusal.WasReset); // its answer may be unread
        else beliefs.Judge(member, MemberState.Dead, turn);
    }
}
