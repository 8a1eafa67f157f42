using Gossip.Cli.Client;
using Gossip.Core.Moves;
using Gossip.Kubernetes.Plans;

namespace Gossip.Cli.Doctor;

/// <summary>Which pods the cluster moves, overloaded nodes, and replicas that share one node.</summary>
static class RebalanceCheck
{
    const string Check = "rebalance";
    const int MaxListed = 5;

    public static IEnumerable<Finding> Of(MoveStatus status)
    {
        var change = status.Setting == "replicas" ? "gossip rebalance --set none" : "gossip rebalance --set replicas";
        yield return MoveSettings.Parse(status.Setting) is null
            ? Finding.Warning(
                Check, $"the setting \"{status.Setting}\" is unknown, and counts as none", "Run 'gossip rebalance --set replicas'.")
            : Finding.Ok(Check, $"pods that move by themselves: {status.Setting}. To change that: {change}");
        foreach (var message in status.Overloaded.Take(MaxListed))
            yield return Finding.Warning("load", $"overloaded: {message}", "See 'gossip top -A' and 'gossip members'.");
        if (status.Overloaded.Count - MaxListed is > 0 and var others)
            yield return Finding.Warning("load", $"more nodes that are overloaded: {others}", "See 'gossip members'.");
        foreach (var workload in status.Colocated.Take(MaxListed))
            yield return Finding.Warning("replicas", workload, ColocatedReplicas.Remedy);
        if (status.Colocated.Count - MaxListed is > 0 and var more)
            yield return Finding.Warning("replicas", $"more workloads with all replicas on one node: {more}", ColocatedReplicas.Remedy);
    }
}
