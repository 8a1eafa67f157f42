using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Membership;

/// <summary>
/// Pings a peer at once when connections to its pods go unanswered. If it does not respond either, this node prefers other endpoints
/// and probes it next. That is local and ends with the first ack, so it may be much quicker than a suspicion.
/// </summary>
/// <remarks>Timers: QuickPing.</remarks>
sealed class UnansweredPeers(NodeConfig config, Beliefs beliefs, ProbeCycle probe, LocalHealth health, Outbox outbox)
{
    /// <summary>With 10 % loss each way, all three fail for one in 150 healthy peers.</summary>
    const int Pings = 3;

    /// <summary>No probe of <see cref="ProbeCycle"/> has this number.</summary>
    const ulong Seq = 0;

    static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(30);

    readonly record struct Attempt(int Sent, ulong Number, Instant Due);

    readonly Dictionary<NodeId, Attempt> open = []; // looked up only
    ulong last;

    public void OnReport(PodsUnanswered report, Turn turn)
    {
        var host = report.Machine.ToString();
        foreach (var member in beliefs.Table.Live)
            if (member.Address.Host == host && member.State == MemberState.Alive && member.Id != config.Card.Id
                && !open.ContainsKey(member.Id)) Send(member, 0, turn);
    }

    public void OnAck(NodeId node)
    {
        if (open.Remove(node)) beliefs.SetUnanswered(node, false);
    }

    public void OnTimer(NodeTimer timer, Turn turn)
    {
        var node = new NodeId(timer.Subject);
        if (!open.TryGetValue(node, out var attempt) || attempt.Number != timer.Epoch) return;
        if (beliefs.Table.Find(node) is not { State: MemberState.Alive } member)
        {
            open.Remove(node); // the failure detector has taken over
            return;
        }
        var sent = health.Stalls(attempt.Due, turn) ? 0 : attempt.Sent; // the ack may be unread
        if (sent >= Pings) beliefs.SetUnanswered(node, true);
        if (sent == Pings) probe.TakeNext(node);
        Send(member, sent, turn);
    }

    void Send(Member member, int sent, Turn turn)
    {
        var wait = Timeouts.For(beliefs.Links.RoundTrip(member.Id), sent < Pings ? MinInterval : config.Timings.GossipInterval);
        wait += health.LagWith(member.Id);
        open[member.Id] = new Attempt(sent + 1, ++last, turn.Monotonic + wait);
        var ping = new Ping(Seq, member.Id, beliefs.Table.Digest, beliefs.Own.Address, ByStream: false);
        outbox.Send(member.Address, ping with { KnownCapacity = Ping.MarkOf(member.Capacity) }, turn);
        turn.Wake(new NodeTimer(NodeTimerKind.QuickPing, member.Id.Value, last), wait);
    }
}
