using System.Diagnostics;

namespace Gossip.Bench.Peers.Kubernetes;

/// <summary>What pods cost a Gossip cluster that nobody lists or watches.</summary>
static class PodCostMeasurements
{
    const string Namespace = "api/v1/namespaces/burst", Deployments = "apis/apps/v1/namespaces/burst/deployments";

    /// <summary>On the loopback network.</summary>
    const int AddressesOfNode = 8128;

    /// <summary>What the cluster does so long afterwards still counts.</summary>
    static readonly TimeSpan Settling = TimeSpan.FromSeconds(3);

    /// <summary>A node looks every 15 s whether it has been quiet since, and then returns its unused memory.</summary>
    static readonly TimeSpan Idle = TimeSpan.FromSeconds(50);

    public static async Task DeletionAsync(RunSettings settings, int nodes, int pods, Recorder record)
    {
        await using var cluster = await Cluster.StartEmptyAsync(settings, nodes, podsPerNode: pods * 11 / 10 / nodes);
        await Task.Delay(Cluster.WarmUp);
        var placing = await CpuTimeAsync(() => PlaceAsync(cluster, nodes, pods));
        var deleting = await CpuTimeAsync(async () =>
        {
            await cluster.SendAsync(HttpMethod.Delete, Namespace);
            await Cluster.UntilAsync("the namespace is gone", async () =>
                (await cluster.ListAsync("api/v1/namespaces?fieldSelector=metadata.name=burst")).Count == 0, everyMilliseconds: 1000);
        });
        var title = $"{pods:N0} pods on {nodes} nodes: CPU time";
        record($"{title} to place them", "s", placing);
        record($"{title} to delete their namespace", "s", deleting);
        record($"{title} to delete, beside placing", "", deleting / placing);
    }

    /// <summary>The last node is cordoned, so all pods are on other nodes than the one that is measured.</summary>
    public static async Task MemoryAsync(RunSettings settings, int nodes, int pods, Recorder record)
    {
        if (pods * 11 / 10 / (nodes - 1) > AddressesOfNode) throw new InvalidOperationException($"{pods} pods need more --nodes");
        await using var cluster = await Cluster.StartEmptyAsync(settings, nodes, podsPerNode: pods * 11 / 10 / (nodes - 1));
        await cluster.SendAsync(HttpMethod.Patch, $"api/v1/nodes/n{nodes}", """{"spec": {"unschedulable": true}}""");
        await Task.Delay(Cluster.WarmUp + Settling);
        var before = ResourceUse.MemoryOf(cluster.ProcessOf(nodes));
        await PlaceAsync(cluster, nodes - 1, pods);
        // The least, because the pods repeat their warning every minute, which leaves garbage again.
        var added = long.MaxValue;
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < Idle; await Task.Delay(Settling))
            added = Math.Min(added, ResourceUse.MemoryOf(cluster.ProcessOf(nodes)) - before);
        record($"Private memory for a pod on another node, among {pods:N0}", "kB", added / 1e3 / pods);
    }

    static async Task PlaceAsync(Cluster cluster, int nodes, int pods)
    {
        await cluster.SendAsync(HttpMethod.Post, "api/v1/namespaces", """{"metadata": {"name": "burst"}}""");
        await cluster.SendAsync(HttpMethod.Post, Deployments, Manifests.Deployment("web", pods, Manifests.IdleSpec(10, 16)));
        // A pod has its directory once it is prepared, and counting those costs the nodes nothing.
        await Cluster.UntilAsync("all pods are prepared", () => Task.FromResult(Enumerable.Range(1, nodes).Sum(PreparedOn) == pods));

        int PreparedOn(int node) => cluster.PathOf($"n{node}/pods") is var path && Directory.Exists(path)
            ? Directory.GetDirectories(path).Length
            : 0;
    }

    static async Task<double> CpuTimeAsync(Func<Task> work)
    {
        var before = ResourceUse.Read();
        await work();
        await Task.Delay(Settling);
        return (ResourceUse.Read().Cpu - before.Cpu).TotalSeconds;
    }
}
