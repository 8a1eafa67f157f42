using Gossip.Core.Primitives;
using Gossip.Simulation.Network;

namespace Gossip.Bench.Convergence;

public enum Scenario
{
    /// <summary>All nodes start within a second and join through one seed, until each knows all.</summary>
    Join,

    /// <summary>One write, until every node has it.</summary>
    Write,

    /// <summary>200 writes through random nodes within 200 ms, until every node has all.</summary>
    Burst,

    /// <summary>A machine loses power, until every other node has declared it dead.</summary>
    Crash,

    /// <summary>Two halves have declared each other dead and taken ten writes each. From the heal until all know everything.</summary>
    Heal,

    /// <summary>A workload of 100 pods is created, until every node knows where each runs.</summary>
    Place,

    /// <summary><see cref="Heal"/> in a cluster that has seen 60 hosts come and go, and 20 rollouts.</summary>
    AgedHeal,

    /// <summary>Ten movable pods fill one node. From the uncordon of the others until every node sees at most half of them there.</summary>
    Rebalance,
}

/// <param name="Curve">The share of nodes that had converged, over virtual time. It ends below 1 if the run timed out.</param>
/// <param name="Messages">Per node, beyond those of an idle cluster.</param>
/// <param name="Bytes">The same, on the wire.</param>
sealed record ConvergenceResult(IReadOnlyList<(TimeSpan At, double Share)> Curve, double Messages, double Bytes)
{
    /// <summary>When that share of the nodes had converged; null for never.</summary>
    public TimeSpan? Until(double share) =>
        Curve.Where(point => point.Share >= share).Select(point => (TimeSpan?)point.At).FirstOrDefault();
}

/// <summary>One scenario on one cluster.</summary>
sealed class ConvergenceRun(ISimulatedCluster cluster, int nodes, ulong seed)
{
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(10);

    const int BurstWrites = 200, WritesPerSide = 10, Pods = 100, MovablePods = 10;

    static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(15);

    /// <summary>Gossip goes on after the last node has heard, and that counts too. Idle traffic is then measured for as long.</summary>
    static readonly TimeSpan Tail = TimeSpan.FromSeconds(15);

    readonly RandomStream random = new(seed);

    public ConvergenceResult Run(Scenario scenario, double loss)
    {
        if (scenario == Scenario.AgedHeal) ((GossipCluster)cluster).Age();
        if (scenario == Scenario.Rebalance) ((GossipCluster)cluster).FillFirstNode(MovablePods);
        cluster.Network.DelaysStreams = true;
        var faults = cluster.Network.Faults = LinkFaults.None with { Loss = loss };
        if (scenario != Scenario.Join) cluster.RunFor(WarmUp + random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(1)));
        if (scenario is Scenario.Heal or Scenario.AgedHeal) Partition();

        var (start, before) = (cluster.Elapsed, cluster.Network.SentByAll);
        var hasConverged = Begin(scenario);
        cluster.Network.Faults = faults;
        var curve = Follow(scenario == Scenario.Crash ? nodes - 1 : nodes, hasConverged);
        cluster.RunFor(Tail);
        var (took, after) = (cluster.Elapsed - start, cluster.Network.SentByAll);
        cluster.RunFor(Tail);
        var (sent, idle) = (after - before, cluster.Network.SentByAll - after);
        double BeyondIdle(long all, long whenIdle) => Math.Max(0, all - whenIdle * (took / Tail)) / nodes;
        var bytes = BeyondIdle(sent.Bytes(cluster.SealOverhead), idle.Bytes(cluster.SealOverhead));
        return new ConvergenceResult(curve, BeyondIdle(sent.Messages, idle.Messages), bytes);
    }

    /// <summary>Returns whether a node has converged.</summary>
    Func<int, bool> Begin(Scenario scenario)
    {
        switch (scenario)
        {
            case Scenario.Join:
                return node => cluster.MembersOn(node) == nodes;
            case Scenario.Write or Scenario.Burst:
                var writes = scenario == Scenario.Write ? 1 : BurstWrites;
                foreach (var key in Enumerable.Range(0, writes))
                    cluster.After(TimeSpan.FromMilliseconds(key), () => cluster.Write(random.Below(nodes), key));
                return node => cluster.WritesOn(node) == writes;
            case Scenario.Crash:
                cluster.LosePower(nodes - 1);
                return node => cluster.MembersOn(node) == nodes - 1;
            case Scenario.Rebalance when cluster is GossipCluster gossip:
                gossip.Uncordon();
                return node => gossip.PodsOfFirstNodeOn(node) <= MovablePods / 2;
            case Scenario.Heal or Scenario.AgedHeal:
                cluster.Network.Heal();
                return node => cluster.MembersOn(node) == nodes && cluster.WritesOn(node) == 2 * WritesPerSide;
            default:
                cluster.CreatePods(nodes - 1, Pods);
                return node => cluster.PlacementsOn(node) == Pods;
        }
    }

    void Partition()
    {
        var half = nodes / 2;
        cluster.Cut(..half);
        Follow(nodes, node => cluster.MembersOn(node) == (node < half ? half : nodes - half));
        for (var key = 0; key < 2 * WritesPerSide; key++) cluster.Write(key % 2 == 0 ? 0 : nodes - 1, key);
        // Long enough for memberlist to stop gossiping to the dead.
        cluster.RunFor(TimeSpan.FromSeconds(30) + random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(30)));
    }

    /// <summary>Samples at a resolution of 2 % of the time that has passed.</summary>
    List<(TimeSpan At, double Share)> Follow(int watched, Func<int, bool> hasConverged)
    {
        List<(TimeSpan At, double Share)> curve = [];
        var start = cluster.Elapsed;
        for (var (at, share) = (TimeSpan.Zero, 0.0); share < 1 && at < Timeout;)
        {
            cluster.RunFor(TimeSpan.FromMilliseconds(Math.Max(0.1, at.TotalMilliseconds / 50)));
            (at, share) = (cluster.Elapsed - start, (double)Enumerable.Range(0, watched).Count(hasConverged) / watched);
            if (curve.Count == 0 || curve[^1].Share != share) curve.Add((at, share));
        }
        return curve;
    }
}
