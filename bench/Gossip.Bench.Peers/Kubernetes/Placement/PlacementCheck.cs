using System.Globalization;

namespace Gossip.Bench.Peers.Kubernetes.Placement;

/// <summary>A rate counts only if the placement is complete and keeps its hard rules.</summary>
static class PlacementCheck
{
    public static IEnumerable<string> Problems(Workload workload, Pod[] pods)
    {
        Pod[] placed = [.. pods.Where(pod => pod.Spec.NodeName is { Length: > 0 })];
        if (pods.Length != workload.Pods || placed.Length != workload.Pods)
            yield return $"{pods.Length} pods exist and {placed.Length} have a node, instead of {workload.Pods}";
        var statuses = placed.Where(pod => pod.Status?.PodIP is not null).DistinctBy(pod => (pod.Spec.NodeName, pod.Status!.PodIP)).Count();
        if (statuses != placed.Length) yield return $"only {statuses} of {placed.Length} pods have an address of their own";
        foreach (var (node, count) in placed.CountBy(NodeOf).Where(node => node.Value > workload.PodsPerNode))
            yield return $"n{node} has {count} pods, and capacity for {workload.PodsPerNode}";

        var nodesOfApp = placed.ToLookup(pod => pod.Metadata.Labels?.App, NodeOf);
        string[] zones = [.. Enumerable.Range(1, workload.Nodes).Select(Workload.ZoneOf).Distinct()];
        foreach (var deployment in workload.Deployments)
            if (Problem(deployment, [.. nodesOfApp[deployment.Name]], zones) is { } problem) yield return $"{deployment.Name} {problem}";
    }

    static string? Problem(Deployment deployment, int[] nodes, string[] zones)
    {
        if (nodes.Length != deployment.Replicas) return $"has {nodes.Length} of {deployment.Replicas} replicas";
        int[] inZone = [.. zones.Select(zone => nodes.Count(node => Workload.ZoneOf(node) == zone))];
        return deployment.Rule switch
        {
            Rule.Spread when inZone.Max() - inZone.Min() > 1 => $"has {string.Join(", ", inZone)} pods in the zones",
            Rule.AntiAffinity when nodes.Distinct().Count() < nodes.Length => "has two pods on one node",
            Rule.Zone when nodes.Any(node => Workload.ZoneOf(node) != deployment.Zone) => $"has a pod outside {deployment.Zone}",
            _ => null,
        };
    }

    static int NodeOf(Pod pod) => int.Parse(pod.Spec.NodeName.AsSpan(1), CultureInfo.InvariantCulture);
}
