using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Membership;

/// <summary>
/// Turns failed probes into accusations and expired suspicions into deaths, as far as <see cref="LocalHealth"/> allows. A suspect is
/// told directly, so that it can refute without waiting for gossip: Lifeguard's buddy system.
/// </summary>
/// <remarks>Timers: ProbePeriod, SuspicionEnds.</remarks>
sealed class FailureDetector(NodeConfig config, Beliefs beliefs, ProbeCycle probe, LocalHealth health, Outbox outbox)
{
    Instant periodDue;

    public void WakeForPeriod(TimeSpan after, Turn turn)
    {
        periodDue = turn.Monotonic + after;
        turn.Wake(new NodeTimer(NodeTimerKind.ProbePeriod), after);
    }

    /// <summary>The timer keeps its pace when probes are stretched: it is also how the node sees its own pauses.</summary>
    public void OnPeriod(Turn turn)
    {
        health.Stalls(periodDue, turn);
        if (probe.EndsPeriod(turn.Monotonic))
        {
            // On a slow network every ack is too late, and each accusation would interrupt a sound member's queues.
            if (probe.Conclude(turn) is { } silent && !probe.Late.IsSlow(turn.Monotonic))
            {
                beliefs.Hear(new Accusation(silent.Id, silent.Incarnation, config.Card.Id), turn);
                TellSuspect(silent.Id, turn);
            }
            if (probe.Begin(turn) is { } asked) TellSuspect(asked.Id, turn);
        }
        WakeForPeriod(config.Timings.ProbeInterval, turn);
    }

    public void OnSuspicionEnds(NodeTimer due, Turn turn)
    {
        var suspicions = beliefs.Suspicions;
        if (!suspicions.Stands(due)) return; // refuted meanwhile
        if (beliefs.Table.Find(new NodeId(due.Subject)) is not { IsLive: true } suspect) return;
        health.Stalls(suspicions.DueOf(suspect.Id), turn);
        var interval = config.Timings.ProbeInterval;
        // The refutation may be unread, or was dropped by a full socket.
        if (health.IsSilent || health.HasStalledSince(turn.Monotonic - interval)) Postpone(suspect, interval, turn);
        else if (suspicions.LeftWith(suspect.Id, Timeouts.OverloadGrace(health.LagWith(suspect.Id)), turn.Monotonic) is { } left)
            Postpone(suspect, left < interval ? left : interval, turn);
        // Others would have confirmed a real death by now, so it is likelier that this node missed the refutation.
        else if (!health.IsCutOff && suspicions.AwaitsConfirmation(suspect.Id, turn.Monotonic))
            Postpone(suspect, config.Timings.GossipInterval, turn);
        else
        {
            beliefs.Judge(suspect, MemberState.Dead, turn);
            // Queued until the network is back, the rumour would kill a healthy member everywhere.
            if (health.IsCutOff || beliefs.IsAlone) beliefs.Rumours.Drop(suspect.Id.Value);
        }
    }

    void Postpone(Member suspect, TimeSpan by, Turn turn)
    {
        TellSuspect(suspect.Id, turn);
        beliefs.Suspicions.Postpone(suspect.Id, by, turn);
    }

    void TellSuspect(NodeId node, Turn turn)
    {
        if (beliefs.Table.Find(node) is { State: MemberState.Suspect } suspect)
            outbox.Send(suspect.Address, MemberRecord.Of(suspect, turn.Now), turn);
    }
}
