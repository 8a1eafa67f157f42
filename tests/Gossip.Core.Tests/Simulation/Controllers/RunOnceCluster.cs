using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.View;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>Clusters and assertions for pods that must never run twice.</summary>
static class RunOnceCluster
{
    public const string Script = """
        {"restartPolicy":"Never","runtimeClassName":"process","terminationGracePeriodSeconds":5,
        "containers":[{"name":"main","image":"i","command":["server"]}]}
        """;

    public static readonly string Set = Workloads.Spec("\"replicas\":1"), Migration = Workloads.Job("server", "\"backoffLimit\":0");

    public static string Cron(string policy, string command) => $$"""
        {"schedule":"@every 10s","concurrencyPolicy":"{{policy}}","jobTemplate":{"spec":{{Workloads.Job(command, "\"backoffLimit\":3")}} } }
        """;

    public static Cluster Voters(NodeTimings? timings = null)
    {
        var cluster = Cluster.Of(3).With(timings ?? NodeTimings.Lan).For(10.Seconds());
        cluster.Send<ObjectStored>(0, Scenarios.Manifests.Voters(["n00", "n01", "n02"]));
        return cluster.For(15.Seconds());
    }

    /// <summary>Three voters with one pod; also its node, and another.</summary>
    public static (Cluster, int Node, int Other) Running(string name, string spec, NodeTimings? timings = null)
    {
        var cluster = Voters(timings).ApplyOn(0, name, spec).For(3.Seconds());
        var node = Assert.Single(Hosts(cluster));
        return (cluster, node, (node + 1) % 3);
    }

    public static int[] Hosts(Cluster cluster) =>
        [.. from node in cluster.World.Nodes from pod in node.Runtime.Pods.Values where pod.IsAnythingUp select node.Index];

    public static string[] Owners(Cluster cluster) =>
        [.. cluster.Launches().Select(pod => pod.Name.Split('-')[0]).Order(StringComparer.Ordinal)];

    public static PodView PodOn(Cluster cluster, int node) =>
        Assert.Single(cluster.World.Nodes[node].Machine!.View(cluster.World.Nodes[node].Now).Pods);

    public static void AssertFailed(Cluster cluster, int node, string reason, string message)
    {
        var pod = PodOn(cluster, node);
        Assert.Equal((PodPhase.Failed, reason), (pod.Phase, pod.Standing!.Status.Reason));
        Assert.Contains(message, pod.Standing.Status.Message);
        Assert.Equal(ContainerStage.Terminated, Assert.Single(pod.Standing.Status.Containers).Stage);
    }

    public static void AssertWaits(Cluster cluster, int node, string remedy)
    {
        var pod = PodOn(cluster, node);
        Assert.Equal((PodPhase.Pending, PodReasons.WaitingForLostNode), (pod.Phase, pod.Standing!.Status.Reason));
        Assert.Contains(remedy, pod.Standing.Status.Message);
        Assert.Equal(PodReasons.WaitingForLostNode, Assert.Single(pod.Standing.Status.Containers).Reason);
    }
}
