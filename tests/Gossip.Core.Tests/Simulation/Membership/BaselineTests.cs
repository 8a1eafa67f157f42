using Gossip.Bench.Baseline;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>The memberlist and plain SWIM that benchmarks compare with behave as the real ones do.</summary>
public class BaselineTests
{
    static readonly TimeSpan Glance = 100.Milliseconds();

    static BaselineCluster Settled(int nodes, bool lifeguard) => new BaselineCluster(nodes, 1, new(lifeguard)).StartAcquainted();

    [Fact]
    public void The_formulas_are_those_of_memberlist()
    {
        Assert.Equal([4, 8, 12, 16], new[] { 9, 10, 100, 1000 }.Select(BaselineOptions.Transmits));
        Assert.Equal([30, 30, 60, 180], new[] { 2, 32, 33, 1000 }.Select(nodes => BaselineOptions.PushPullEvery(nodes).TotalSeconds));
        Assert.Equal([48, 23, 8], new[] { 0, 1, 2 }.Select(n => Math.Round(BaselineOptions.Memberlist.Suspicion(100, n).TotalSeconds)));
        Assert.Equal(8.Seconds(), BaselineOptions.PlainSwim.Suspicion(100, 0));
    }

    [Fact]
    public void Nodes_join_through_one_seed_and_then_send_a_ping_and_an_ack_a_second()
    {
        var cluster = new BaselineCluster(16, 1, BaselineOptions.Memberlist).JoinThroughOneSeed();
        cluster.RunFor(Glance);
        Assert.True(cluster.RunUntil(cluster.AllAgree, 60.Seconds(), Glance));
        cluster.RunFor(10.Seconds());
        var before = cluster.Network.SentByAll;
        cluster.RunFor(10.Seconds());
        Assert.InRange((cluster.Network.SentByAll - before).Datagrams, 318, 322);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_killed_node_is_declared_dead_after_the_suspicion_timeout(bool lifeguard)
    {
        var cluster = Settled(16, lifeguard);
        cluster.Kill(5);
        Assert.True(cluster.RunUntil(cluster.AllAgree, 60.Seconds(), Glance));
        Assert.InRange(cluster.Elapsed.TotalSeconds, 5.8, 12); // a probe and 4 log10(16) s; serf took 7.0 and 8.6 s
    }

    [Fact]
    public void A_node_that_pauses_briefly_refutes_its_suspicion()
    {
        var cluster = Settled(8, lifeguard: false);
        var seen = new List<BaselineKind>();
        cluster.Nodes[0].Members.Changed = (_, state) => seen.Add(state);
        cluster.Pause(5);
        Assert.True(cluster.RunUntil(() => seen.Count > 0, 20.Seconds(), Glance));
        cluster.Resume(5);
        cluster.RunFor(20.Seconds());
        Assert.Contains(BaselineKind.Alive, seen);
        Assert.DoesNotContain(BaselineKind.Dead, seen);
    }

    [Fact]
    public void A_write_spreads_by_gossip_and_a_partition_heals_with_the_writes_of_both_sides()
    {
        var cluster = Settled(16, lifeguard: true);
        cluster.Nodes[3].Write(key: 1, valueBytes: 300);
        Assert.True(cluster.RunUntil(() => cluster.Nodes.All(node => node.Keys == 1), 2.Seconds(), Glance));
        cluster.Cut(..8);
        cluster.Nodes[0].Write(2, 300);
        cluster.Nodes[15].Write(3, 5000);
        cluster.RunFor(2.Minutes());
        Assert.All(cluster.Nodes, node => Assert.Equal(8, node.Members.Count));
        cluster.Network.Heal();
        Assert.True(cluster.RunUntil(() => cluster.AllAgree() && cluster.Nodes.All(node => node.Keys == 3), 2.Minutes(), Glance));
    }
}
