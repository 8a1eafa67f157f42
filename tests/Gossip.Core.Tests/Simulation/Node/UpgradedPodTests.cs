using Gossip.Core.Ports;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>What was created while a node of 0.2.0 was a member keeps that release's behaviour.</summary>
[SystemTest]
public sealed class UpgradedPodTests
{
    const string Containers = """ "runtimeClassName":"process","containers":[{"name":"main","image":"i"}] """;

    static Cluster BeforeUpgrade(Action<Cluster> create)
    {
        var cluster = Sides.Connected(2);
        var (node, config) = (cluster.World.Nodes[1], cluster.World.Nodes[1].Config);
        node.Config = config with { Release = "0.2.0" };
        create(cluster.Kill(1).Restart(1).For(20.Seconds()));
        cluster.For(10.Seconds());
        node.Config = config;
        return cluster.Kill(1).Restart(1).For(20.Seconds());
    }

    [Fact]
    public void Only_a_workload_that_is_created_after_the_upgrade_gets_short_pod_names()
    {
        const string Spec = $$"""{"replicas":1,"template":{"spec":{ {{Containers}} } } }""";
        var (older, newer) = (new string('a', 54), new string('b', 54));
        var cluster = BeforeUpgrade(mixed => mixed.ApplyOn(0, $"ReplicaSet/{older}", Spec)).ApplyOn(0, $"ReplicaSet/{newer}", Spec);

        foreach (var name in (string[])[older, newer]) cluster.ApplyOn(0, $"ReplicaSet/{name}", """{"replicas":2}""");
        cluster.For(5.Seconds()).Kill(0).Restart(0).For(10.Seconds());

        Assert.Equal([63, 63, 65, 65], cluster.Launches().Select(pod => pod.Name.Length).Order());
        Assert.Equal(cluster.Launches().Select(pod => pod.Name).ToHashSet(), cluster.View().Pods.Select(pod => pod.Name).ToHashSet());
        Assert.All(cluster.Launches(), pod => Assert.Equal(pod.Name[0] == 'a', pod.Name.Length == 65));
    }

    [Fact]
    public void Preemption_deletes_only_a_bare_pod_that_was_created_after_the_upgrade()
    {
        static string Spec(int port, string priority = "") => $$"""
            {"priorityClassName":"{{priority}}","runtimeClassName":"process",
             "containers":[{"name":"main","image":"i","ports":[{"containerPort":80,"hostPort":{{port}} }]}]}
            """;
        static bool IsCritical(PodLaunch pod) => pod.Name.StartsWith("critical", StringComparison.Ordinal);
        var cluster = BeforeUpgrade(mixed => mixed.ApplyOn(0, "Pod/older", Spec(81))).ApplyOn(0, "Pod/newer", Spec(82)).For(5.Seconds());

        cluster.Urgent(0).For(5.Seconds()); // creates the PriorityClasses
        for (var pod = 0; pod < 4; pod++)
            cluster.ApplyOn(0, $"Pod/critical-{pod}", Spec(81 + (pod % 2), "major")).For(20.Seconds());
        cluster.Until(() => cluster.Launches().Count(IsCritical) == 4).For(10.Seconds());

        Assert.Null(cluster.ObjectOn(0, "Pod/newer"));
        Assert.False(cluster.ObjectOn(0, "Pod/older")!.IsDeleting);
    }
}
