using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using static System.FormattableString;

namespace Gossip.Core.Moves;

/// <summary>Describes this node's overload: which pods cause it, why they do not move, and what would help.</summary>
sealed class OverloadReport(SlotTable slots, OwnRoom room, MoveBoard board, Mover mover)
{
    const int MaxPodsNamed = 3, MaxPodsTried = 32;

    /// <summary>In thousandths. A pod that uses less of the node is not worth naming.</summary>
    const int MinShare = 10;

    const string StopSome = "Stop some of its programs";

    readonly Shares use = room.Load.RecentWithout(default);

    public string Describe()
    {
        // The remedy is 'gossip rebalance', so its rules decide where a pod could go.
        board.Kind = PlanKind.Requested;
        var (staying, leaving) = FindPods();
        HeldPod[] named = [.. staying.Take(MaxPodsNamed).Where(pod => ShareOf(pod.Use) >= MinShare)];
        var isEnding = leaving > 0 && Scarce(use) - leaving <= Shares.Overloaded;

        // The remedy comes before the pods, because a long message is cut.
        List<string> sentences = [$"the node uses {use}", isEnding ? "Wait for the pods that are leaving" : Remedy(staying, leaving)];
        board.Reset();
        if (leaving >= MinShare) sentences.Add(Invariant($"Pods that are being moved, replaced or stopped use {leaving / 10}%"));
        if (Scarce(room.Load.OfOthers) is >= MinShare and var others) sentences.Add(Invariant($"Other programs use {others / 10}%"));
        foreach (var pod in named) sentences.Add(Invariant($"{NameOf(pod)} uses {ShareOf(pod.Use) / 10}% and stays: {WhyItStays(pod)}"));
        if (ShareOf(staying.Skip(named.Length)) is >= MinShare and var rest)
            sentences.Add(Invariant($"{(named is [] ? "Small" : "Other")} pods use {rest / 10}%"));
        return string.Join(". ", sentences);
    }

    /// <returns>The pods that stay, largest first, and the share of those that do not.</returns>
    (HeldPod[] Staying, int Leaving) FindPods()
    {
        List<HeldPod> staying = [];
        Load leaving = default;
        foreach (var claim in room.Books.Claims.OrderBy(claim => claim.Run.Pod))
        {
            if (claim.Measured is not { } measured) continue;
            var slot = slots.Find(claim.Run.Pod);
            var placement = slot?.Admissions.FirstOrDefault(one => one.Run == claim.Run);
            if (placement is null || !slot!.IsDesired || !slot.Counts(placement) || Replicas.ReplacementOf(slot, placement) is not null)
                leaving += measured.Present;
            else if (board.Hold(slot, placement) is { } pod) staying.Add(pod);
        }

        return ([.. staying.OrderByDescending(pod => ShareOf(pod.Use))], ShareOf(leaving));
    }

    string WhyItStays(HeldPod pod)
    {
        if (pod.Mobility.WhyFixed is { } tie) return tie;
        if (!HasBetterNode(pod)) return board.WhyNoNodeAccepts(pod) ?? "no other node would be much less loaded with it";

        var why = mover.WhyBlocked(pod) ?? MoveRules.WhyNot(MoveCause.Overload, pod, mover.Policy);
        why ??= use.Max > Shares.Overloaded ? "it or this node has just had a move" : "pods move by themselves only above 90%";
        return why.Split(". ")[0]; // without its remedy
    }

    string Remedy(HeldPod[] pods, int leaving)
    {
        HeldPod[] unfixed = [.. pods.Where(pod => pod.Mobility.WhyFixed is null)];
        HeldPod[] wanted = [.. unfixed.Take(MaxPodsTried).Where(HasBetterNode)];
        HeldPod[] movable = [.. wanted.Where(pod => mover.WhyNot(MoveCause.Overload, pod, MovePolicy.All) is null)];
        var moving = PlanTogether(movable, Scarce(use) - leaving - Shares.Overloaded);
        var excess = Scarce(use) - leaving - ShareOf(moving) - Shares.Overloaded;
        if (moving is not [] && excess <= 0) return "Run 'gossip rebalance --pods all'";

        // A restart is advised only if such restarts can end the overload, and one that loses files comes last.
        HeldPod[] held = [.. wanted.Except(movable).Where(one => ShareOf(one.Use) >= MinShare && HasBetterNode(one))];
        HeldPod[] restartable = [.. held.Where(MovesIfAnnotated).OrderBy(one => one.Mobility.WhyFilesStay is not null)];
        if (restartable is [var first, ..] && ShareOf(restartable) >= excess)
        {
            var pod = restartable.FirstOrDefault(one => ShareOf(one.Use) >= excess, first);
            var cost = pod.Mobility.WhyFilesStay is null ? "be restarted" : "be restarted without its files";
            return $"If {NameOf(pod)} may {cost}, run 'kubectl annotate pod {ArgumentsOf(pod)} {AnnotationReader.Rebalance}=true'";
        }

        if (held.Except(restartable).FirstOrDefault() is { } blocked) return $"{StopSome}, or remove what keeps {NameOf(blocked)} here";
        return moving is [] ? RemedyWithoutMoves(pods, unfixed) : $"{StopSome}. 'gossip rebalance --pods all' frees only a part";
    }

    /// <summary>Those for which the other nodes have capacity at the same time, until the excess is gone. They stay on the board.</summary>
    List<HeldPod> PlanTogether(HeldPod[] pods, int excess)
    {
        List<HeldPod> moving = [];
        foreach (var pod in pods)
        {
            if (board.FindForLoad(pod) is not { } move) continue;
            board.Add(move);
            moving.Add(pod);
            if (ShareOf(moving) >= excess) break;
        }

        return moving;
    }

    string RemedyWithoutMoves(HeldPod[] pods, HeldPod[] unfixed)
    {
        if (unfixed is [var largest, ..] && ShareOf(largest.Use) >= MinShare && board.WhyNoNodeAccepts(largest) is not null)
            return $"{StopSome}, or provide another node that accepts {NameOf(largest)}";
        if (ShareOf(unfixed) >= MinShare)
            return unfixed.Take(MaxPodsTried).Select(board.CordonedNodeFor).FirstOrDefault(node => node is not null) is { } cordoned
                ? $"{StopSome}, or run 'gossip uncordon {cordoned}'"
                : $"{StopSome}, or add a machine that is large enough with 'gossip join'";
        return pods.FirstOrDefault(pod => pod.Slot.IsPinned && ShareOf(pod.Use) >= MinShare) is { } pinned
            ? $"{StopSome}, or move the volumes of {NameOf(pinned)} with 'gossip volume move CLAIM NODE'"
            : $"{StopSome}, or make the machine larger";
    }

    bool HasBetterNode(HeldPod pod) => board.FindForLoad(pod) is not null;

    bool MovesIfAnnotated(HeldPod pod) =>
        pod is { Mobility.Choice: null, Placement.IsReady: true, Replicas.IsRollingOut: false } && mover.WhyBlocked(pod) is null;

    int Scarce(Shares shares) => use.Cpu > use.Memory ? shares.Cpu : shares.Memory;

    int ShareOf(Load load) => Scarce(load.SharesOf(Load.Of(room.Books.Allocatable)));

    int ShareOf(IEnumerable<HeldPod> pods) => ShareOf(pods.Aggregate(default(Load), (sum, pod) => sum + pod.Use));

    static string ArgumentsOf(HeldPod pod) => $"-n {pod.Slot.Workload.Namespace} {pod.Slot.NameOf(pod.Placement)}";

    static string NameOf(HeldPod pod) => $"{pod.Slot.Workload.Namespace}/{pod.Slot.NameOf(pod.Placement)}";
}
