using System.Collections.Immutable;
using Gossip.Core.Explain;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Simulation.Time;
using static Gossip.Simulation.Tests.PlanTests;

namespace Gossip.Simulation.Tests;

/// <summary>Pods that only one node may have, together with the rules that move or group pods.</summary>
public sealed class HomeTests
{
    const string Rebalanced = """ "gossip.dev/rebalance":"true" """, SpreadFirst = """ "gossip.dev/spread":"first" """;
    const string Gang = """ "gossip.dev/gang":"team/3" """;

    const string Spread = """
        "topologySpreadConstraints":[{"maxSkew":1,"topologyKey":"kubernetes.io/hostname","whenUnsatisfiable":"ScheduleAnyway",
        "labelSelector":{"matchLabels":{"app":"app"}}}],
        """;

    readonly Cluster cluster = Cluster.Of(3).For(5.Seconds());

    long NodeCpu => cluster.World.Nodes[0].Config.Card.Allocatable.Cpu.Value;

    [SystemTest]
    [Theory]
    [InlineData(Rebalanced, ""), InlineData(Rebalanced, Claim), InlineData(SpreadFirst, ""), InlineData(SpreadFirst, Claim)]
    public void A_pod_is_not_stopped_for_a_move_that_its_claim_forbids(string annotation, string volumes)
    {
        cluster.Taint(1).Taint(2).For(5.Seconds());
        Create("StatefulSet", Template(NodeCpu / 4, Spread + volumes, annotation));
        cluster.TakeBack(1).TakeBack(2).For(2.Minutes());
        Assert.Equal(volumes == "", cluster.Moves + cluster.SpreadMoves > 0);
    }

    [Theory, InlineData("StatefulSet", ""), InlineData("StatefulSet", Claim), InlineData("DaemonSet", "")]
    public void A_gang_starts_and_is_made_anew_though_each_pod_has_another_home(string kind, string volumes)
    {
        for (var life = 0; life < 2; life++)
        {
            Create(kind, Template(NodeCpu, volumes, Gang));
            Assert.Equal((life, 3), (life, cluster.RunningNow.Count()));
            Ask(new DeleteObject(new ObjectName(kind, "default", "app"), null));
        }
    }

    [Theory, InlineData(0), InlineData(1), InlineData(2)]
    public void A_gang_that_needs_two_of_three_starts_whichever_home_is_full(int full)
    {
        Create("Deployment", Template(NodeCpu, $""" "nodeName":"{cluster.World.Nodes[full].Config.Card.Name}", """));
        Create("DaemonSet", Template(annotations: """ "gossip.dev/gang":"team/2" """));
        Assert.Equal(1 + 2, cluster.RunningNow.Count());
    }

    [Fact]
    public void A_pod_with_volumes_on_two_nodes_is_placed_once_and_names_the_remedy()
    {
        const string Both = """
            "volumes":[{"name":"a","persistentVolumeClaim":{"claimName":"data-app-0"}},
            {"name":"b","persistentVolumeClaim":{"claimName":"data-app-1"}}],
            """;
        Create("StatefulSet", Template(NodeCpu * 2 / 3, Claim));
        Ask(new CreateObject(new ObjectName("Deployment", "default", "dump"), "apps/v1", FieldsOf(Template(more: Both), 1)));

        var node = cluster.World.Nodes[cluster.Running("app-0").Single()];
        var view = node.Machine!.View(node.Now);
        var why = Why.Explain(view.Pods.Single(pod => pod.Name.StartsWith("dump", StringComparison.Ordinal)), view).ToText();

        Assert.Contains($"gossip volume move default/data-app-1 {node.Config.Card.Name}", why);
        Assert.DoesNotMatch(@"run ([2-9]|\d\d)", why);
        Assert.Equal(3, cluster.RunningNow.Count());
    }

    [Fact]
    public void A_pod_whose_home_is_lost_evicts_nobody_elsewhere()
    {
        Create("StatefulSet", Template(NodeCpu / 2, Claim + """ "priorityClassName":"system-cluster-critical", """));
        Create("Deployment", Template(NodeCpu / 2));
        var others = cluster.World.Nodes[..2].SelectMany(node => node.Runtime.Pods.Keys);
        var before = others.ToArray();
        cluster.LoseMachine(2).For(1.Minutes());
        Assert.Equal(4, before.Length);
        Assert.Equal(before, others);
    }

    [Theory, InlineData("StatefulSet", Claim), InlineData("DaemonSet", "")]
    public void A_slow_disk_stops_no_pod_that_has_nowhere_else_to_go(string kind, string volumes)
    {
        Create(kind, Template(NodeCpu / 4, volumes));
        var before = cluster.World.Nodes[0].Runtime.Pods.Keys.Single();
        cluster.SlowDisk(0, 2.Seconds()).Service(0, "written").For(1.Minutes());
        Assert.Equal([before], cluster.World.Nodes[0].Runtime.Pods.Keys);
    }

    /// <summary>It once left for the sake of the skew, and the skew then kept it from coming back.</summary>
    [Fact]
    public void A_new_domain_drives_no_pod_away_from_its_claim()
    {
        cluster.LoseMachine(1).LoseMachine(2).For(1.Minutes());
        Create("StatefulSet", Template(more: Claim + Spread.Replace("ScheduleAnyway", "DoNotSchedule")));
        Assert.Equal(3, cluster.RunningNow.Count());
        cluster.Restart(1).Restart(2).For(30.Seconds()).Spread(3); // other pods with rules make each node judge its own again
        Assert.Equal(3 + 3, cluster.For(1.Minutes()).RunningNow.Count());
    }

    [Fact]
    public void A_gang_that_has_waited_long_starts_soon_after_its_last_home_has_room()
    {
        Create("Deployment", Template(NodeCpu, $""" "nodeName":"{cluster.World.Nodes[0].Config.Card.Name}", """));
        Create("DaemonSet", Template(annotations: Gang));
        cluster.For(3.Minutes()).World.Nodes[0].Ask(new DeleteObject(new ObjectName("Deployment", "default", "app"), null), _ => { });
        Assert.Equal(3, cluster.For(8.Seconds()).RunningNow.Count());
    }

    [Theory, InlineData(1), InlineData(60)]
    public void A_pod_of_a_set_restarts_after_a_power_cut_although_a_lower_ordinal_is_on_a_dead_machine(int secondsOff)
    {
        Create("StatefulSet", Template(NodeCpu, Claim));
        var (first, second) = (cluster.Running("app-0").Single(), cluster.Running("app-1").Single());

        cluster.LoseMachine(first).For(30.Seconds()).LoseMachine(second).For(secondsOff.Seconds()).Restart(second).For(30.Seconds());

        Assert.Equal([second], cluster.Running("app-1"));
    }

    [Fact]
    public void A_drained_pod_of_a_set_returns_to_its_claim_although_a_lower_ordinal_is_on_a_dead_machine()
    {
        Create("StatefulSet", Template(NodeCpu, Claim));
        var (first, second) = (cluster.Running("app-0").Single(), cluster.Running("app-1").Single());
        Assert.Empty(cluster.Drain(second).For(30.Seconds()).Running("app-1"));

        cluster.LoseMachine(first).For(30.Seconds()).TakeBack(second).For(30.Seconds());

        Assert.Equal([second], cluster.Running("app-1"));
    }

    [Fact]
    public void A_new_pod_of_a_set_waits_for_the_lower_ordinal_and_why_says_so()
    {
        Create("StatefulSet", Template(NodeCpu / 2, Claim));
        var lost = cluster.Running("app-2").Single();
        var node = cluster.LoseMachine(lost).For(30.Seconds()).World.Nodes[(lost + 1) % 3];

        var scaled = FieldsOf(Template(NodeCpu / 2, Claim), 4);
        node.Ask(new ReplaceObject(new ObjectName("StatefulSet", "default", "app"), 0, scaled), _ => { });

        Assert.Empty(cluster.For(30.Seconds()).Running("app-3"));
        var view = node.Machine!.View(node.Now);
        Assert.Contains("app-2 is not ready yet", Why.Explain(view.Pods.Single(pod => pod.Name == "app-3"), view).ToText());
    }

    /// <summary>Each side of a partition places one of two pods that may not share a zone. The one with a claim comes later.</summary>
    [SystemTest]
    [Fact]
    public void Anti_affinity_moves_the_pod_that_can_move_and_not_the_one_with_a_claim()
    {
        const string Apart = """
            "affinity":{"podAntiAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":
            [{"topologyKey":"rack","labelSelector":{"matchLabels":{"app":"app"}}}]}},
            """;
        for (var at = 0; at < 3; at++)
            cluster.World.Nodes[0].Ask(
                new CreateObject(
                    new ObjectName("Node", "", $"n0{at}"), "v1", [Field(Fields.Labels, $$"""{"rack":"{{(at == 1 ? "b" : "a")}}"}""")]),
                _ => { });
        cluster.Taint(1).For(5.Seconds()).Partition(2..3).For(30.Seconds());
        Ask(new CreateObject(new ObjectName("Deployment", "default", "free"), "apps/v1", FieldsOf(Template(more: Apart), 1)));
        var withClaim = FieldsOf(Template(more: Apart + Claim), 1);
        cluster.World.Nodes[2].Ask(new CreateObject(new ObjectName("StatefulSet", "default", "db"), "apps/v1", withClaim), _ => { });
        var pinned = cluster.For(30.Seconds()).TakeBack(1).For(5.Seconds()).World.Nodes[2].Runtime.Pods.Keys.Single();

        cluster.Heal().For(2.Minutes());

        Assert.Equal([pinned], cluster.World.Nodes[2].Runtime.Pods.Keys);
        Assert.Equal([0, 1, 1], cluster.World.Nodes.Select(node => node.Runtime.Pods.Count));
    }

    void Create(string kind, ObjectField template) =>
        Ask(new CreateObject(new ObjectName(kind, "default", "app"), "apps/v1", FieldsOf(template, 3)));

    static ImmutableArray<ObjectField> FieldsOf(ObjectField template, int replicas) =>
    [
        Field(Fields.Selector, """{"matchLabels":{"app":"app"}}"""), Field(Fields.Replicas, $"{replicas}"), template,
        Field("spec.volumeClaimTemplates", """[{"metadata":{"name":"data"},"spec":{}}]"""),
    ];

    void Ask(Request request)
    {
        cluster.World.Nodes[0].Ask(request, reply => Assert.False(reply is Refused, reply.ToString()));
        cluster.For(30.Seconds());
    }
}
