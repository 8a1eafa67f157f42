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
    const int MinShare = 10;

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
        turn.Reply(id, new PresentUse(room.Load.WithoutEstimates, measured.ToDictionary(one => one.Run, one => one.Measured!.Present)));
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
        problem = new HealthProblem(NodeCondition.Overloaded, Describe(use, newBoard(turn.Now)));
    }

    public void CheckHealth(List<HealthProblem> problems, Now now)
    {
        if (problem is not null) problems.Add(problem);
    }

    string Describe(Shares use, MoveBoard board)
    {
        var isCpu = use.Cpu > use.Memory;
        var size = Load.Of(room.Books.Allocatable);
        HeldPod[] all = [.. PodsOf(board).OrderByDescending(ShareOf)];
        HeldPod[] named = [.. all.Take(MaxPodsNamed).Where(pod => ShareOf(pod) >= MinShare)];
        List<string> sentences = [$"the node uses {use}"];
        if (Scarce(room.Load.OfOthers) is >= MinShare and var others)
            sentences.Add(FormattableString.Invariant($"Other programs use {others / 10}%"));
        foreach (var pod in named)
            sentences.Add(FormattableString.Invariant($"{NameOf(pod)} uses {ShareOf(pod) / 10}% and stays: {WhyItStays(pod, board)}"));
        var rest = all.Skip(named.Length).Aggregate(default(Load), (sum, pod) => sum + pod.Use).SharesOf(size);
        if (Scarce(rest) >= MinShare)
            sentences.Add(FormattableString.Invariant($"{all.Length - named.Length} smaller pods use {Scarce(rest) / 10}%"));

        // Before the pods, because a long message is cut.
        sentences.Insert(1, Remedy([.. all.Take(MaxPodsTried)], board));
        return string.Join(". ", sentences);

        int Scarce(Shares shares) => isCpu ? shares.Cpu : shares.Memory;

        int ShareOf(HeldPod pod) => Scarce(pod.Use.SharesOf(size));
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
        if (pod.Mobility.WhyFixed is null && board.Find(MoveCause.Overload, pod) is null)
            return board.WhyNoNodeAccepts(pod) ?? "no other node would be much less loaded with it";
        var why = pod.Mobility.WhyFixed ?? mover.WhyBlocked(pod) ?? MoveRules.WhyNot(MoveCause.Overload, pod, mover.Policy);
        why ??= "it or this node has just had a move";
        return why.Split(". ")[0]; // without its remedy
    }

    /// <param name="pods">The largest first.</param>
    string Remedy(HeldPod[] pods, MoveBoard board)
    {
        var wanted = Array.FindAll(pods, pod => board.Find(MoveCause.Overload, pod) is not null);
        if (wanted.Any(pod => mover.WhyNot(MoveCause.Overload, pod, MovePolicy.All) is null)) return "Run 'gossip rebalance --pods all'";
        if (wanted.FirstOrDefault(MovesIfAnnotated) is { } pod)
        {
            var cost = pod.Mobility.WhyFilesStay is null ? "be restarted" : "be restarted without its files";
            return $"If {NameOf(pod)} may {cost}, run 'kubectl annotate pod {ArgumentsOf(pod)} {AnnotationReader.Rebalance}=true'";
        }

        if (wanted is [var first, ..]) return $"Stop some of its programs, or see 'gossip why {ArgumentsOf(first)}'";
        return pods is [var largest, ..] && board.WhyNoNodeAccepts(largest) is not null
            ? $"Stop some of its programs, or provide another node that accepts {NameOf(largest)}"
            : "Stop some of its programs, or add a machine that is large enough with 'gossip join'";
    }

    bool MovesIfAnnotated(HeldPod pod) => pod is { Mobility: { Choice: null, WhyFixed: null }, Placement.Status.Ready: true }
        && !pod.Replicas.IsRollingOut && mover.WhyBlocked(pod) is null;

    static string ArgumentsOf(HeldPod pod) => $"-n {pod.Slot.Workload.Namespace} {pod.Slot.NameOf(pod.Placement)}";

    static string NameOf(HeldPod pod) => $"{pod.Slot.Workload.Namespace}/{pod.Slot.NameOf(pod.Placement)}";
}
