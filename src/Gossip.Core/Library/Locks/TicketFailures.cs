using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Locks;

/// <summary>Fails the tickets that do not wait, and logs when the voters decide nothing.</summary>
sealed class TicketFailures(LockPeers peers)
{
    Instant nextWarning;

    public void ReportNoDecision(LockLine line, Turn turn)
    {
        line.UndecidedAt = line.LastProgress = turn.Monotonic;
        if (line.Waiters.First?.Value is not { } first) return;
        line.Blocker = null;
        if (turn.Monotonic >= nextWarning)
        {
            nextWarning = turn.Monotonic + TimeSpan.FromMinutes(1);
            turn.Note(new NodeNote(NoteLevel.Warning, "LockUnavailable", first.Name, peers.WhyNoDecision()));
        }
        Reject(line, LockStatus.Unavailable, turn);
    }

    public void Reject(LockLine line, LockStatus status, Turn turn)
    {
        if (line.Waiters.Count == 0) return;
        foreach (var ticket in line.Waiters.Where(ticket => !ticket.Waits).ToArray())
        {
            line.Waiters.Remove(ticket.Place!);
            ticket.Why = peers.Describe(line);
            ticket.Become(status, turn);
        }
    }
}
