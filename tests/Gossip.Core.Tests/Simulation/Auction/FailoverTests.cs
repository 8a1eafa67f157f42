using Gossip.Bench.Convergence;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>A machine goes silent or pauses. Times are virtual, with the default timings.</summary>
public class FailoverTests
{
    static Cluster With(ulong seed, string kind = "Deployment", string spec = "\"replicas\":1", NodeTimings? timings = null) =>
        Cluster.Of(3).Seed(seed).With(timings ?? NodeTimings.Lan).For(10.Seconds())
            .Apply($"{kind}/web", Workloads.Spec(spec)).For(5.Seconds());

    static SimNode HostOf(Cluster cluster) => cluster.World.Nodes.First(node => node.Runtime.Pods.Count > 0);

    static void ReportUnanswered(SimNode caller, SimNode peer) =>
        caller.Report(new PodsUnanswered(Ipv4.TryParse(peer.Address.Host)!.Value));

    static TimeSpan UntilReplaced(Cluster cluster, bool isCalled = false)
    {
        var (host, start) = (HostOf(cluster), cluster.Elapsed);
        var lost = host.Runtime.Pods.Keys.First().Pod;
        host.LosePower();
        if (isCalled) ReportUnanswered(cluster.World.Nodes.First(node => node != host), host);
        cluster.Until(() => cluster.View().PodIndex.Find(lost) is { Ready: true } pod && pod.Standing!.Node != host.Id);
        return cluster.Elapsed - start;
    }

    [SystemTest]
    [Theory, InlineData(true, 4), InlineData(false, 5.5)]
    public void An_only_replica_is_ready_elsewhere_before_its_node_is_given_up(bool isCalled, double max)
    {
        for (var seed = 1UL; seed <= 8; seed++) Assert.InRange(UntilReplaced(With(seed), isCalled).TotalSeconds, 1, max);
    }

    [Theory]
    [InlineData("Deployment", "\"replicas\":2")]
    [InlineData("Deployment", "\"replicas\":1,\"strategy\":{\"type\":\"Recreate\"}")]
    [InlineData("StatefulSet", "\"replicas\":1")]
    [InlineData("Job", "\"completions\":1")]
    public void A_pod_that_has_a_ready_sibling_or_must_not_run_twice_waits_for_the_grace(string kind, string spec)
    {
        var cluster = kind == "Job"
            ? Cluster.Of(3).For(10.Seconds()).Apply("Job/web", Workloads.Job("serve", spec)).For(100.Milliseconds())
            : With(1, kind, spec);
        cluster.Until(() => cluster.Launches().Any());
        var host = HostOf(cluster);
        var others = cluster.Launches().Count() - 1;
        host.LosePower();
        cluster.Watch(7.Seconds(), pods => Assert.Equal(others, pods.Length));
    }

    [Fact]
    public void A_raised_grace_or_suspicion_timeout_turns_early_replacement_off()
    {
        NodeTimings[] patient = [NodeTimings.Lan with { LossGrace = 5.Seconds() }, NodeTimings.Lan with { SuspicionFactor = 4 }];
        Assert.All(patient, timings => Assert.True(UntilReplaced(With(1, timings: timings)) > 8.Seconds()));
    }

    [SystemTest]
    [Theory, InlineData(1), InlineData(3)]
    public void A_host_that_pauses_for_five_seconds_keeps_its_running_pods(int replicas)
    {
        for (var seed = 1UL; seed <= 6; seed++)
        {
            var cluster = With(seed, spec: $"\"replicas\":{replicas}");
            var before = cluster.Launches().Select(pod => pod.Pod).ToHashSet();
            void Kept(PodLaunch[] pods) => Assert.Superset(before, pods.Select(pod => pod.Pod).ToHashSet());
            var host = HostOf(cluster).Index;
            cluster.Pause(host).Watch(5.Seconds(), Kept);
            Assert.Equal(replicas == 1 ? 2 : replicas, cluster.Launches().Count());
            cluster.Resume(host).Watch(15.Seconds(), Kept);
            Assert.Equal(replicas, cluster.Launches().Count());
            Assert.Equal(before, [.. cluster.View().PodIndex.All.Select(pod => pod.Standing!.Run)]);
        }
    }

    [Fact]
    public void A_suspects_pod_stays_in_view_while_no_other_node_can_take_it()
    {
        var cluster = Cluster.Of(3).For(10.Seconds())
            .Apply("Deployment/web", Workloads.Spec("\"replicas\":1", pod: "\"nodeName\":\"n02\",")).For(5.Seconds()).Pause(2);
        cluster.Watch(5.Seconds(), _ => Assert.True(Assert.Single(cluster.View().PodIndex.All).Ready));
    }

    [Fact]
    public void A_peer_whose_pods_do_not_answer_is_avoided_at_once_unless_it_responds()
    {
        var cluster = Cluster.Of(3).For(10.Seconds());
        var (caller, peer) = (cluster.World.Nodes[0], cluster.World.Nodes[1]);
        Member Seen() => caller.Machine!.Members.Find(peer.Id)!;
        ReportUnanswered(caller, peer);
        cluster.Watch(1.Seconds(), _ => Assert.True(Seen().IsReachable));

        peer.Pause();
        ReportUnanswered(caller, peer);
        cluster.For(150.Milliseconds());
        Assert.Equal((MemberState.Alive, false), (Seen().State, Seen().IsReachable));
        cluster.Resume(1).For(10.Milliseconds());
        Assert.True(Seen().IsReachable);
    }

    [Fact]
    [SystemTest]
    public void Lost_requests_bids_and_awards_are_resent_within_their_round()
    {
        var times = Enumerable.Range(1, 5).Select(seed =>
            new ConvergenceRun(new GossipCluster(10, (ulong)seed, joins: false), 10, (ulong)seed).Run(Scenario.Place, 0.1).Until(1));
        Assert.InRange(times.Order().ElementAt(2)!.Value, TimeSpan.Zero, 1.Seconds());
    }
}
