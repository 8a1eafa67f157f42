using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Membership;

/// <summary>
/// Probes a member for another node. It passes the ack on or, if none comes, sends a nack, which shows the requester that its own
/// network works. Source: Dadgar, Phillips, Currey, "Lifeguard", 2017.
/// </summary>
/// <remarks>Messages: <see cref="PingRequest"/>, <see cref="Nack"/>. Timers: NackDue.</remarks>
sealed class ProbeRelay(NodeTimings timings, MemberTable table, LocalHealth health, Outbox outbox)
{
    /// <summary>A node gets about three requests a period while all probes fail. Beyond this, requests get no nack.</summary>
    const int MaxPending = 256;

    readonly List<(ulong Number, PingRequest Request, Instant Due)> pending = [];
    ulong last;

    public void OnRequest(in PingRequest request, Turn turn)
    {
        outbox.Send(request.At, new Ping(request.Seq, request.Target, table.Digest, request.Origin, ByStream: false), turn);
        if (pending.Count >= MaxPending) return;
        // Half of what is left of the requester's period, so that the nack is back in time.
        var wait = (timings.ProbeInterval - timings.ProbeTimeout).Duration() / 2;
        pending.Add((++last, request, turn.Monotonic + wait));
        turn.Wake(new NodeTimer(NodeTimerKind.NackDue, 0, last), wait);
    }

    public void PassOn(in Ack ack, Turn turn)
    {
        outbox.Send(ack.Origin, ack, turn);
        for (var i = pending.Count - 1; i >= 0; i--)
            if (pending[i].Request.Target == ack.Node && pending[i].Request.Origin == ack.Origin) pending.RemoveAt(i);
    }

    public void OnNackDue(NodeTimer timer, Turn turn)
    {
        for (var i = 0; i < pending.Count; i++)
        {
            var (number, request, due) = pending[i];
            if (number != timer.Epoch) continue;
            pending.RemoveAt(i);
            // After a stall the ack may be unread.
            if (!health.Stalls(due, turn)) outbox.Send(request.Origin, new Nack(request.Seq, request.Target), turn);
            return;
        }
    }
}
