using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Turns;

namespace Gossip.Core.Nodes;

/// <summary>Gives each turn the cluster's time, and reports a machine whose own clock differs from it.</summary>
sealed class ClockMonitor(Swim swim, HybridClock stamps) : INodePart
{
    public const string ClockOff = "ClockOff";

    /// <summary>A thread that is held up between its two clock reads looks like a step for one turn.</summary>
    static readonly TimeSpan ReportAfter = TimeSpan.FromSeconds(2);

    Instant? differsSince;
    bool isStarted;

    public Turn BeginTurn(Now machine, NodeEffects effects, NodeParts parts)
    {
        var turn = new Turn(swim.Clock.Advance(machine, expectsPeers: swim.Missed > 0), effects);
        if (!turn.Now.IsWallUncertain) stamps.Rewind(turn.Wall);
        if (isStarted && swim.Clock.TakeStep() is not 0 and var step) parts.ClockStep(step, turn);
        isStarted = true;
        return turn;
    }

    public void OnSettled(Turn turn)
    {
        // Reported again when it is wrong in another way, not with every millisecond that it drifts.
        var ahead = swim.Clock.Ahead;
        var differs = (ahead - swim.ClockAhead).Duration() > swim.ClockAhead.Duration() / 2;

        // On an overloaded node, a small difference is more likely the age of a message. Later probes correct it.
        differs &= (ahead - swim.ClockAhead).Duration() > 4 * swim.Health.Lag;
        differsSince = differs ? differsSince ?? turn.Monotonic : null;
        if (!(turn.Monotonic - differsSince >= ReportAfter)) return;
        swim.ClockAhead = ahead;
        swim.Announce(swim.OwnCapacity);
        var name = swim.NameOf(swim.Self);
        turn.Note(ahead == TimeSpan.Zero
            ? new NodeNote(NoteLevel.Information, "ClockRight", name, "the machine's clock agrees with the other nodes again")
            : new NodeNote(NoteLevel.Warning, ClockOff, name, Message));
    }

    public void CheckHealth(List<HealthProblem> problems, Now now)
    {
        if (swim.ClockAhead != TimeSpan.Zero) problems.Add(new HealthProblem(ClockOff, Message));
    }

    string Message => $"the machine's clock is {Capacity.Tell(swim.ClockAhead)} most other nodes: correct it, for example with NTP; "
        + "the node uses the cluster's time meanwhile, but pods and the app's own code do not";
}
