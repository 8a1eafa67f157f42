using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Moves;

/// <summary>Reports a node that stays overloaded, and tells plans of moves what the node uses now.</summary>
sealed class OverloadWatch(SlotTable slots, OwnRoom room, Func<Now, MoveBoard> newBoard, Mover mover) : INodePart, IReportObserver
{
    /// <summary>In thousandths. An overload ends only below this, so that the report does not come and go.</summary>
    const int Relieved = 870;

    /// <summary>The mover needs about half of this to relieve a node.</summary>
    static readonly TimeSpan Delay = TimeSpan.FromMinutes(2);

    /// <summary>Every change of the message is sent to all nodes.</summary>
    static readonly TimeSpan RefreshInterval = TimeSpan.FromMinutes(1);

    Instant? reportAt;
    HealthProblem? problem;

    public ReadOnlySpan<Type> Questions => new[] { typeof(ReadPresentUse) };

    public void OnQuestion(RequestId id, Request question, Turn turn)
    {
        var measured = room.Books.Claims.Where(claim => claim.Measured is not null).Take(PresentUse.MaxPods);
        var pods = measured.ToDictionary(claim => claim.Run, claim => claim.Measured!.Present);
        var board = newBoard(turn.Now);
        board.Kind = PlanKind.Requested;
        turn.Reply(id, new PresentUse(room.Load.WithoutEstimates, board.EstimatedHere, pods));
    }

    public void OnReport(PodReport report, Turn turn)
    {
        if (report is not LoadMeasured measured) return;
        var use = room.Load.RecentWithout(default);

        // Without pods of its own, as in most host apps, a busy machine is not the scheduler's concern.
        if (use.Max <= (problem is null ? Shares.Overloaded : Relieved) || measured.Pods.IsEmpty)
        {
            reportAt = null;
            problem = null;
            return;
        }

        reportAt ??= turn.Monotonic + Delay;
        if (turn.Monotonic < reportAt) return;
        reportAt = turn.Monotonic + RefreshInterval;
        problem = new HealthProblem(NodeCondition.Overloaded, new OverloadReport(slots, room, newBoard(turn.Now), mover).Describe());
    }

    public void CheckHealth(List<HealthProblem> problems, Now now)
    {
        if (problem is not null) problems.Add(problem);
    }
}
