using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Core.Turns;

namespace Gossip.Core.Moves;

/// <summary>Reports a node that stays overloaded: which pods cause it, why they do not move, and what would help.</summary>
sealed class OverloadWatch(SlotTable slots, OwnRoom room, Func<Now, MoveBoard> newBoard, Mover mover) : INodePart, IReportObserver
{
    const int MaxPodsNamed = 3, MaxPodsTried = 32;

    /// <summary>In thousandths. An overload ends only below this, so that the report does not come and go.</summary>
    const int Relieved = 870;

    /// <summary>A pod that uses less of the node is not worth naming.</summary>
    const int MinShare = 20;

    /// <summary>The mover needs about half of this to relieve a node.</summary>
    static readonly TimeSpan Delay = TimeSpan.FromMinutes(2);

    /// <summary>Every change of the message is sent to all nodes.</summary>
    static readonly TimeSpan RefreshInterval = TimeSpan.FromMinutes(1);

    Instant? reportAt;
    HealthProblem? problem;

    public ReadOnlySpan<Type> Questions => new[] { typeof(ReadOwnUse) };

    public void OnQuestion(RequestId id, Request question, Turn turn) => turn.Reply(id, new OwnUse(room.Load.WithoutEstimates.Used));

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
        if (turn.Monotonic < reportAt || use.Max <= Shares.Overloaded) return;
        reportAt = turn.Monotonic + RefreshInterval;
        problem = new HealthProblem(NodeCondition.Overloaded, Describe(use, newBoard(turn.Now)));
    }

    public void CheckHealth(List<HealthProblem> problems, Now now)
    {
        if (problem is not null) problems.Add(problem);
    }

    string Describe(Shares use, MoveBoard board)
    {
        var isCpu = use.Cpu > use.Memory;
        HeldPod[] pods = [.. PodsOf(board).Where(pod => ShareOf(pod) >= MinShare).OrderByDescending(ShareOf).Take(MaxPodsTried)];
        List<string> sentences = [$"the node uses {use}"];
        if (Scarce(room.Load.OfOthers) is >= MinShare and var others)
            sentences.Add(FormattableString.Invariant($"Other programs use {others / 10}%"));
        foreach (var pod in pods.Take(MaxPodsNamed))
            sentences.Add(FormattableString.Invariant($"{NameOf(pod)} uses {ShareOf(pod) / 10}% and stays: {WhyItStays(pod, board)}"));

        // Before the pods, because a long message is cut.
        sentences.Insert(1, Remedy([.. pods.Where(pod => board.Find(MoveCause.Overload, pod) is not null)]));
        return string.Join(". ", sentences);

        int Scarce(Shares shares) => isCpu ? shares.Cpu : shares.Memory;

        int ShareOf(HeldPod pod) => Scarce(pod.Use.SharesOf(Load.Of(room.Books.Allocatable)));
    }

    IEnumerable<HeldPod> PodsOf(MoveBoard board) =>
        from claim in room.Books.Claims
        where claim.Measured is not null
        orderby claim.Run.Pod
        let slot = slots.Find(claim.Run.Pod)
        from placement in slot?.Admissions ?? []
        where placement.Run == claim.Run
        let pod = board.Hold(slot, placement)
        where pod is not null
        select pod;

    string WhyItStays(HeldPod pod, MoveBoard board)
    {
        if (mover.WhyNot(MoveCause.Overload, pod, mover.Policy) is { } why) return why.Split(". ")[0]; // without its remedy
        return board.Find(MoveCause.Overload, pod) is null ? "no other node has room for it" : "it or this node has just had a move";
    }

    /// <param name="wanted">The pods for which another node has room.</param>
    string Remedy(HeldPod[] wanted)
    {
        if (wanted.Any(pod => mover.WhyNot(MoveCause.Overload, pod, MovePolicy.All) is null)) return "Run 'gossip rebalance --pods all'";
        if (wanted.FirstOrDefault(MovesIfAnnotated) is { } pod)
            return $"If {NameOf(pod)} may be restarted, run 'kubectl annotate pod -n {pod.Slot.Workload.Namespace} "
                + $"{pod.Slot.NameOf(pod.Placement)} {AnnotationReader.Rebalance}=true'";
        return wanted is [var first, ..]
            ? $"Stop some of its programs, or see 'gossip why -n {first.Slot.Workload.Namespace} {first.Slot.NameOf(first.Placement)}'"
            : "Stop some of its programs, or add a machine with 'gossip join'";
    }

    static bool MovesIfAnnotated(HeldPod pod) => pod is { Mobility: { Choice: null, WhyFixed: null }, Placement.Status.Ready: true }
        && !pod.Replicas.IsRollingOut && pod.HasBudgetLeft && MoveRules.WhyNot(MoveCause.Overload, pod, MovePolicy.All) is not null;

    static string NameOf(HeldPod pod) => $"{pod.Slot.Workload.Namespace}/{pod.Slot.NameOf(pod.Placement)}";
}
