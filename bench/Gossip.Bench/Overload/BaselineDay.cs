using Gossip.Core.Primitives;

namespace Gossip.Bench.Overload;

/// <summary>Replays a day on a model of kube-scheduler, with or without a simple mover.</summary>
sealed class BaselineDay(TraceDay day, Func<TraceWorkload, Load> requestsOf)
{
    readonly record struct Pod(TraceWorkload Workload, int Replica);

    readonly List<Pod>[] running = [.. day.Sizes.Select(_ => new List<Pod>())];

    /// <summary>Pods that run for one more minute, while their replacements start.</summary>
    readonly List<Pod>[] replaced = [.. day.Sizes.Select(_ => new List<Pod>())];
    int step;

    /// <summary>After each step, a node above 90 % gives away one pod of a workload with at least so many. Null for no mover.</summary>
    public int? MovesFromReplicas { get; init; }

    IEnumerable<int> Up => Enumerable.Range(0, running.Length).Where(node => node != day.DownAt(step));

    public DayResult Run()
    {
        Pod[] pods = [.. day.Workloads.SelectMany(one => Enumerable.Range(0, one.Replicas).Select(replica => new Pod(one, replica)))];
        var overloaded = 0;
        var moves = 0;
        for (step = 0; step < TraceDay.Steps; step++)
        {
            if (day.DownAt(step) is { } down) running[down].Clear();
            for (var minute = 0; minute < TraceDay.StepMinutes; minute++)
            {
                RollOut(minute);
                foreach (var pod in pods.Where(pod => pod.Workload.Born <= step).Except(running.SelectMany(node => node)).ToArray())
                    Place(pod);
                overloaded += Up.Count(node => UseOf(node).Above(day.Sizes[node]) != default);
                foreach (var node in replaced) node.Clear();
            }

            if (MovesFromReplicas is { } minReplicas) moves += Up.Count(node => TryRelieve(node, minReplicas));
        }
        return new DayResult(overloaded, moves);
    }

    /// <summary>One replica a minute.</summary>
    void RollOut(int minute)
    {
        foreach (var node in Up)
            foreach (var pod in running[node].FindAll(pod => pod.Workload.Redeployed == step && pod.Replica == minute))
                Replace(pod, node);
    }

    void Replace(Pod pod, int node)
    {
        running[node].Remove(pod);
        replaced[node].Add(pod);
    }

    /// <summary>The default spread outweighs the other scores, whose sum ranks by the scarcer resource.</summary>
    void Place(Pod pod)
    {
        var best = Up.MinBy(node => (running[node].Count(other => IsSibling(other, pod)), RequestedWith(node)));
        running[best].Add(pod);

        int RequestedWith(int node) => Share(Sum(node, requestsOf) + requestsOf(pod.Workload), node);
    }

    /// <summary>The spread counts only the pods of one ReplicaSet.</summary>
    bool IsSibling(Pod other, Pod pod) =>
        other.Workload == pod.Workload && (pod.Workload.Redeployed != step || other.Replica < pod.Replica);

    /// <summary>Makes the move that leaves the fuller of its two nodes the least full.</summary>
    bool TryRelieve(int node, int minReplicas)
    {
        var before = Share(RunningUseOf(node), node);
        if (before <= Shares.Overloaded) return false;
        var moves =
            from pod in running[node]
            where pod.Workload.Replicas >= minReplicas
            let use = pod.Workload.Use[step]
            from target in Up
            let after = Math.Max(Share(RunningUseOf(node) - use, node), Share(RunningUseOf(target) + use, target))
            where target != node && after < before
            orderby after
            select new { Pod = pod, Target = target };
        if (moves.FirstOrDefault() is not { } move) return false;

        Replace(move.Pod, node);
        running[move.Target].Add(move.Pod);
        return true;
    }

    int Share(Load load, int node) => load.SharesOf(day.Sizes[node]).Max;

    Load UseOf(int node) => Sum(node, workload => workload.Use[step]);

    Load RunningUseOf(int node) => running[node].Aggregate(default(Load), (sum, pod) => sum + pod.Workload.Use[step]);

    Load Sum(int node, Func<TraceWorkload, Load> amount) =>
        running[node].Concat(replaced[node]).Aggregate(default(Load), (sum, pod) => sum + amount(pod.Workload));
}
