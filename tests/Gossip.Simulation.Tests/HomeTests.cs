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

    void Create(string kind, ObjectField template) => Ask(new CreateObject(new ObjectName(kind, "default", "app"), "apps/v1",
    [
        Field(Fields.Selector, """{"matchLabels":{"app":"app"}}"""), Field(Fields.Replicas, "3"), template,
        Field("spec.volumeClaimTemplates", """[{"metadata":{"name":"data"},"spec":{}}]"""),
    ]));

    void Ask(Request request)
    {
        cluster.World.Nodes[0].Ask(request, reply => Assert.False(reply is Refused, reply.ToString()));
        cluster.For(30.Seconds());
    }
}
