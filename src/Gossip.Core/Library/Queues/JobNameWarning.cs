using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <summary>Logs that an older host may drop a job's name. A name changes no run, so it is no reason to reject an enqueue.</summary>
sealed class JobNameWarning
{
    public const string Reason = "JobNameNotKept";

    static readonly TimeSpan Interval = TimeSpan.FromMinutes(10);

    Instant logAt;

    public void OnSent(string queue, QueuePlacement placement, Turn turn)
    {
        if (turn.Monotonic < logAt) return;
        foreach (var bid in placement.Bids)
        {
            if (bid.Member.Supports(Protocol.JobNames)) continue;
            logAt = turn.Monotonic + Interval;
            turn.Note(new NodeNote(NoteLevel.Warning, Reason, queue,
                $"jobs run, but may lose their names, because {bid.Member.Name} runs a release before 0.6. Upgrade it"));
            return;
        }
    }
}
