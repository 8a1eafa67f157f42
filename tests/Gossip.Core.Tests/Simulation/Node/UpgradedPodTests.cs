using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Turns;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>What release 0.2.0 has stored keeps that release's behaviour.</summary>
[SystemTest]
public sealed class UpgradedPodTests
{
    const string Containers = """ "runtimeClassName":"process","containers":[{"name":"main","image":"i"}] """;

    /// <summary>A cluster with one object whose birth lacks the marks of later releases.</summary>
    static Cluster WithOldObject(string name, string spec)
    {
        var cluster = Sides.Connected(2);
        var writer = cluster.World.Nodes[0];
        var birth = new ObjectBirth(Workloads.NameOf(name), "v1").ToBytes();
        var fields = JsonNode.Parse(spec)!.AsObject()
            .Select(field => ($"spec.{field.Key}", (ReadOnlyMemory<byte>)Encoding.UTF8.GetBytes(field.Value!.ToJsonString())));
        writer.Machine!.Tables.Create(RowKind.Object, [(Fields.Birth, birth), .. fields], new Turn(writer.Now, writer));
        return cluster.For(10.Seconds());
    }

    [Fact]
    public void Only_a_workload_that_is_created_after_the_upgrade_gets_short_pod_names()
    {
        const string Spec = $$"""{"replicas":1,"template":{"spec":{ {{Containers}} } } }""";
        var (older, newer) = (new string('a', 54), new string('b', 54));
        var cluster = WithOldObject($"ReplicaSet/{older}", Spec).ApplyOn(0, $"ReplicaSet/{newer}", Spec);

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
        var cluster = WithOldObject("Pod/older", Spec(81)).ApplyOn(0, "Pod/newer", Spec(82)).For(5.Seconds());

        cluster.Urgent(0).For(5.Seconds()); // creates the PriorityClasses
        for (var pod = 0; pod < 4; pod++)
            cluster.ApplyOn(0, $"Pod/critical-{pod}", Spec(81 + (pod % 2), "major")).For(20.Seconds());
        cluster.Until(() => cluster.Launches().Count(IsCritical) == 4).For(10.Seconds());

        Assert.Null(cluster.ObjectOn(0, "Pod/newer"));
        Assert.False(cluster.ObjectOn(0, "Pod/older")!.IsDeleting);
    }
}
