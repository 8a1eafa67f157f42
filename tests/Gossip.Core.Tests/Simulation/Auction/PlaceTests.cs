using System.Collections.Immutable;
using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Runs;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>Pods that have places, those of StatefulSets, DaemonSets and singletons, never share one.</summary>
public sealed class PlaceTests
{
    static readonly ObjectName Db = new(StatefulSetKind.Kind, "default", "db"), Agent = new(DaemonSetKind.Kind, "default", "agent");

    static readonly ObjectName Leader = Manifests.NameOf("leader"), Cache = Db with { Name = "cache" }; // the cache has no claim
    static readonly ObjectName Hosted = Manifests.NameOf("hosted"); // stops first, as the workloads of host apps do
    static readonly TimeSpan Soon = 100.Milliseconds();

    /// <summary>
    /// GOSSIP_SEEDS says how many. 61: a copy away from its claim waited for ever. 121: an eviction was blamed on a step of a rollout.
    /// </summary>
    public static TheoryData<int> Seeds =>
        [.. Enumerable.Range(1, int.Parse(Environment.GetEnvironmentVariable("GOSSIP_SEEDS") ?? "4")).Union([61, 121])];

    [SystemTest]
    [Theory, MemberData(nameof(Seeds))]
    public void Sets_that_are_edited_scaled_and_made_anew_at_random_break_no_law(int seed)
    {
        var scenario = new RandomScenario(new SimOptions(Nodes: 4, Pods: 6, Seeds: 1), (ulong)seed);
        Meddle(scenario.World, scenario.World.RandomStream.For("meddler"), seed % 2 == 0 ? Hosted : Leader);
        scenario.Run();
        Assert.True(scenario.World.Violations.Count == 0, $"with the meddler: {string.Join('\n', scenario.World.Violations)}");
    }

    [Theory]
    [InlineData("db", "delete pod"), InlineData("db", "evict"), InlineData("db", "edit"), InlineData("db", "undo")]
    [InlineData("db", "scale"), InlineData("db", "make anew"), InlineData("db", "force")]
    [InlineData("cache", "delete pod"), InlineData("cache", "evict"), InlineData("cache", "scale"), InlineData("cache", "make anew")]
    [InlineData("agent", "delete pod"), InlineData("agent", "undo"), InlineData("agent", "make anew")]
    [InlineData("leader", "delete pod"), InlineData("leader", "edit"), InlineData("leader", "undo"), InlineData("leader", "make anew")]
    [InlineData("hosted", "delete pod"), InlineData("hosted", "edit"), InlineData("hosted", "undo"), InlineData("hosted", "make anew")]
    public void A_successor_waits_for_a_pod_that_is_slow_to_end(string name, string how)
    {
        var set = new[] { Db, Agent, Leader, Cache, Hosted }.Single(one => one.Name == name);
        var create = new CreateObject(set, "apps/v1", FieldsOf(set, version: 0, replicas: 1));
        var cluster = Cluster.Of(3).Singletons(0).For(20.Seconds());
        for (var node = 0; node < 3; node++) cluster.SlowToStop(node, 8.Seconds());
        cluster.World.Nodes[0].Ask(create, _ => { });
        cluster.For(10.Seconds());
        var before = Up();
        var pod = new ObjectName("Pod", "default", before[0].Launch.Name);
        Request[] requests = how switch
        {
            "delete pod" => [new DeleteObject(pod, null)],
            "force" => [new DeleteObject(set, TimeSpan.Zero), create],
            "evict" => [new EvictPod(pod, "")],
            "edit" => [To(version: 1, replicas: 1)],
            "undo" => [To(version: 1, replicas: 1), To(version: 0, replicas: 1)],
            "scale" => [To(version: 0, replicas: 0), To(version: 0, replicas: 1)],
            _ => [new DeleteObject(set, null), create],
        };
        foreach (var request in requests)
        {
            cluster.World.Nodes[0].Ask(request, reply => Assert.False(reply is Refused, reply.ToString()));
            cluster.For(1.Seconds());
        }
        Assert.False(cluster.World.RunUntil(() => Up().Length > before.Length, 30.Seconds(), Soon), "two share a place");
        cluster.ExpectRest();
        Assert.Equal(before.Length, Up().Length);
        Assert.NotEmpty(Up().Except(before));

        SimPod[] Up() => [.. cluster.World.Nodes.SelectMany(node => node.Runtime.Pods.Values).Where(one => one.IsAnythingUp)];
        Request To(int version, int replicas) => new ReplaceObject(set, 0, FieldsOf(set, version, replicas));
    }

    [Fact]
    public void A_singleton_that_is_edited_while_its_node_is_cut_off_waits_for_the_old_lease()
    {
        var cluster = Cluster.Of(3).Singletons(0).For(20.Seconds());
        cluster.World.Nodes[0].Ask(new CreateObject(Leader, "apps/v1", FieldsOf(Leader, version: 0, replicas: 1)), _ => { });
        var home = cluster.For(10.Seconds()).World.Nodes.Single(node => node.Runtime.Pods.Count > 0).Index;
        cluster.SlowToStop(home, 20.Seconds()).Partition(home..(home + 1));
        cluster.World.Nodes[(home + 1) % 3].Ask(new ReplaceObject(Leader, 0, FieldsOf(Leader, version: 1, replicas: 1)), _ => { });
        Assert.Equal(2, cluster.For(40.Seconds()).Sometimes("a singleton runs"));
        cluster.Heal().ExpectRest();
    }

    [Fact]
    public void A_successor_stops_waiting_when_the_lost_machine_of_its_predecessor_is_deleted()
    {
        var cluster = Cluster.Of(3).For(5.Seconds());
        cluster.World.Nodes[0].Ask(new CreateObject(Cache, "apps/v1", FieldsOf(Cache, version: 0, replicas: 1)), _ => { });
        var old = Assert.Single(cluster.For(10.Seconds()).Running("cache-0"));
        Assert.Empty(cluster.SlowToStop(old, 25.Seconds()).Drain(old).For(5.Seconds()).Running("cache-0").Except([old]));
        Assert.Empty(cluster.LoseMachine(old).For(20.Seconds()).Running("cache-0"));
        Assert.Single(cluster.DeleteNodes((old + 1) % 3, old).For(5.Seconds()).Running("cache-0"));
    }

    /// <summary>The others have removed every row of the old pod. Only its own node knows that it is still ending.</summary>
    [Fact]
    public void A_node_that_comes_back_ends_the_pod_of_a_deleted_set_before_it_starts_that_of_a_new_one()
    {
        var create = new CreateObject(Db, "apps/v1", FieldsOf(Db, version: 0, replicas: 1));
        var cluster = Cluster.Of(3).For(5.Seconds());
        cluster.World.Nodes[0].Ask(create, _ => { });
        var home = Assert.Single(cluster.For(10.Seconds()).Running("db-0"));
        var other = cluster.SlowToStop(home, 20.Seconds()).Partition(home..(home + 1)).For(30.Seconds()).World.Nodes[(home + 1) % 3];
        other.Ask(new DeleteObject(Db, null), _ => { });
        cluster.For(2.Minutes());
        other.Ask(create, _ => { });
        Assert.Equal(2, cluster.For(5.Seconds()).Heal().ExpectRest().Sometimes("a pod of a StatefulSet starts"));
    }

    /// <summary>Every few seconds until the heal, at any node. There are three versions, so many an edit is an undo.</summary>
    static void Meddle(World world, RandomStream random, ObjectName deployment) => world.After(random.Between(Soon, 3.Seconds()), () =>
    {
        if (world.IsHealed) return;
        Meddle(world, random, deployment);
        if (world.Nodes[random.Below(world.Nodes.Length)] is not { IsUp: true, IsPaused: false } node) return;
        var name = random.Chance(0.5) ? Db : random.Chance(0.6) ? deployment : Agent;
        var fields = FieldsOf(name, version: random.Below(3), replicas: 2 + random.Below(2));
        Request request = random.Below(10) switch
        {
            _ when node.Machine!.Slots.Objects.Find(name) is null => new CreateObject(name, "apps/v1", fields),
            0 => new DeleteObject(name, null),
            < 4 => new DeleteObject(new ObjectName("Pod", "default", $"db-{random.Below(3)}"), null),
            _ => new ReplaceObject(name, 0, fields),
        };
        node.Ask(request, _ => { });
    });

    static ImmutableArray<ObjectField> FieldsOf(ObjectName set, int version, int replicas)
    {
        var volumes = set == Db ? """{"name":"data","persistentVolumeClaim":{"claimName":"data"}}""" : "";
        var annotations = set == Leader ? """ "gossip.dev/singleton":"true" """
            : set == Hosted ? """ "gossip.dev/handover":"stop-first" """ : "";
        ImmutableArray<ObjectField> common =
        [
            Field(Fields.Selector, $$$"""{"matchLabels":{"app":"{{{set.Name}}}"}}"""),
            Field(Fields.Template, $$$"""
                {"metadata":{"labels":{"app":"{{{set.Name}}}"},"annotations":{ {{{annotations}}} }},"spec":{"runtimeClassName":"process",
                "containers":[{"name":"main","image":"v{{{version}}}","command":["server"]}],"volumes":[{{{volumes}}}]}}
                """),
        ];
        var claims = set == Db ? """[{"metadata":{"name":"data"},"spec":{}}]""" : "[]";
        return set == Agent ? common : [.. common, Field(Fields.Replicas, $"{replicas}"), Field("spec.volumeClaimTemplates", claims)];
    }

    static ObjectField Field(string path, string json) => new(path, Encoding.UTF8.GetBytes(json));
}
