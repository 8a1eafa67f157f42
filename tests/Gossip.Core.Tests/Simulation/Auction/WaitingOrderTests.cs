using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Scheduling;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>A17 and A18: waiting pods start by priority and age, and what cannot start idles nothing for long.</summary>
public class WaitingOrderTests(ITestOutputHelper output)
{
    static bool IsLater((int, string Pod, TimeSpan) placed) => placed.Pod.StartsWith("later", StringComparison.Ordinal);

    /// <summary>Fills every core with pods that end one after the other.</summary>
    static PodFarm Busy(int nodes, double seconds = 4)
    {
        var farm = new PodFarm(nodes, cores: 4);
        for (var i = 0; i < 4 * nodes; i++) farm.Start($"early-{i}", seconds: seconds * (1 + i / (4.0 * nodes)));
        farm.Until(() => farm.Placed.Count == 4 * nodes);
        return farm;
    }

    [Theory, InlineData("default"), InlineData("other")]
    public void Small_pods_do_not_overtake_a_large_one_and_say_why(string @namespace)
    {
        var farm = Busy(nodes: 1);
        if (@namespace != "default") farm.Ask(new CreateObject(new ObjectName("Namespace", "", @namespace), "v1", []));
        farm.Start("large", 4000, seconds: 1, @namespace: @namespace);
        for (var i = 0; i < 10; i++) farm.Start($"later-{i:0000}", seconds: 4 + i / 10.0);
        farm.Run(5500.Milliseconds());
        Assert.Contains($"keeps its free capacity for {@namespace}/large", farm.WhyOf("later-0000"));
        Assert.Contains("keeps what it frees for this pod", farm.WhyOf("large"));

        farm.Until(() => farm.Placed.Count == 15);
        Assert.Equal(["large", .. Enumerable.Range(0, 10).Select(i => $"later-{i:0000}")], farm.Placed.Skip(4).Select(one => one.Pod));
    }

    [Fact]
    public void A_small_pod_does_not_take_capacity_that_is_free_when_both_arrive()
    {
        var farm = new PodFarm(1, cores: 4).Start("early", seconds: 3).Run(1.Seconds());
        farm.Start("large", 4000, seconds: 1).Start("later").UntilPlaced("later");
        Assert.Equal(["early", "large", "later"], farm.Placed.Select(one => one.Pod));
    }

    [Fact]
    public void The_pods_of_an_older_job_do_not_starve_a_deployment()
    {
        var farm = new PodFarm(1, cores: 4);
        const string Template = """
            {"spec":{"restartPolicy":"Never","runtimeClassName":"process",
            "containers":[{"name":"main","command":["once"],"resources":{"requests":{"cpu":"1"}}}]}}
            """;
        farm.Ask(new CreateObject(new ObjectName("Job", "default", "job"), "batch/v1",
        [
            PlanTests.Field("spec.completions", "1000"), PlanTests.Field("spec.parallelism", "8"),
            PlanTests.Field("spec.template", Template),
        ]));
        farm.Run(5.Seconds()).Ask(Manifests.Deployment("web", 1, 4000));
        farm.Until(() => farm.Placed.Exists(one => one.Pod.StartsWith("web", StringComparison.Ordinal)), maxSeconds: 20);
    }

    [Fact]
    public void Only_one_host_is_held_back()
    {
        var farm = Busy(nodes: 3);
        farm.Start("large", 4000).StartMany("later", 30, seconds: 20).UntilPlaced("large");
        farm.Run(5.Seconds());
        Assert.Equal(8, farm.Placed.Count(IsLater));
    }

    [Fact]
    public void A_higher_priority_starts_first_and_evicts_nothing()
    {
        var farm = Busy(nodes: 1).Ask(Manifests.Priority("urgent", 10));
        farm.Start("large", 4000, seconds: 1).Run(1.Seconds());
        farm.Start("urgent", seconds: 1, spec: [("spec.priorityClassName", "\"urgent\""), ("spec.preemptionPolicy", "\"Never\"")]);
        farm.UntilPlaced("large");
        Assert.Equal(["urgent", "large"], farm.Placed.Skip(4).Select(one => one.Pod));
        Assert.InRange(farm.Placed[4].At - farm.Placed[0].At, 4.Seconds(), 5.Seconds());
    }

    [Fact]
    public void A_pod_that_no_host_could_take_or_that_a_service_keeps_out_holds_nothing()
    {
        var farm = new PodFarm(1, cores: 4).Ask(Manifests.Deployment("web", 1, 1000)).Run(1.Seconds());
        farm.Start("huge", 5000).Start("large", 4000).Run(1.Seconds());
        Assert.InRange(farm.StartMany("later", 9, seconds: 1).Until(() => farm.Placed.Count == 10), 2.Seconds(), 4.Seconds());
    }

    [Fact]
    public void A_pod_that_turns_out_not_to_end_holds_a_host_back_once()
    {
        var farm = new PodFarm(1, cores: 4).Start("server").Run(1.Seconds());
        farm.Start("large", 4000).Start("later", seconds: 1);
        Assert.InRange(farm.UntilPlaced("later", maxSeconds: 70), 55.Seconds(), 62.Seconds());
        for (var i = 0; i < 10; i++)
            Assert.InRange(farm.Run(20.Seconds()).Start($"b-{i}", seconds: 1).UntilPlaced($"b-{i}"), TimeSpan.Zero, 300.Milliseconds());
    }

    [Fact]
    public void A_host_learns_that_its_pods_take_long_and_keeps_waiting_for_them()
    {
        var farm = Busy(nodes: 1, seconds: 100);
        farm.Start("large", 4000, seconds: 1).StartMany("later", 4, seconds: 100).UntilPlaced("large", maxSeconds: 200);
        Assert.DoesNotContain(farm.Placed, IsLater);
    }

    [Fact]
    public void The_reservation_moves_to_a_host_whose_pods_do_end()
    {
        var farm = new PodFarm(2, cores: 4);
        farm.Start("server", spec: ("spec.nodeName", "\"n00\"")).Run(70.Seconds());
        for (var i = 0; i < 4; i++) farm.Start($"early-{i}", seconds: 3 + i, spec: ("spec.nodeName", "\"n01\""));
        farm.Run(1.Seconds()).Start("large", 4000).StartMany("later", 20, seconds: 5).UntilPlaced("large", maxSeconds: 7);
        Assert.Equal(1, farm.NodeOf("large"));
        Assert.Contains(farm.Placed, IsLater);
    }

    [Fact]
    public void A_large_pod_that_the_host_declines_only_once_there_is_room_drains_it_only_now_and_then()
    {
        var calls = 0;
        var farm = new PodFarm(
            1, cores: 4, (_, pod, question) => pod == "large" && calls++ > 0 ? PodFarm.Declines(question) : PodFarm.Bids(question, 0));
        farm.Start("early", seconds: 2).Run(1.Seconds()).Start("large", 4000);
        for (var i = 0; i < 100; i++) farm.Start($"later-{i:000}", seconds: 1 + i % 3);

        // Without it they take 50 s.
        Assert.InRange(farm.Until(() => farm.Placed.Count == 101), 45.Seconds(), 58.Seconds());
    }

    [Fact]
    public void A_host_keeps_nothing_for_a_pod_while_its_rule_declines_it()
    {
        var declines = true;
        var farm = new PodFarm(
            1, cores: 8, (_, pod, question) => declines && pod == "large" ? PodFarm.Declines(question) : PodFarm.Bids(question, 0));
        farm.Start("early", seconds: 58).Run(2.Seconds()).Start("large", 8000).Run(2.Seconds());
        for (var i = 0; i < 4; i++)
            Assert.InRange(farm.Run(5.Seconds()).Start($"b-{i}", seconds: 1).UntilPlaced($"b-{i}"), TimeSpan.Zero, 300.Milliseconds());
        Assert.Contains("n00  rejected: declined: no checkout", farm.WhyOf("large"));

        declines = false;
        farm.Run(30.Seconds()).Start("later").UntilPlaced("large");
        Assert.False(farm.IsPlaced("later"));
    }

    [Fact]
    public void A_declined_large_pod_leaves_the_reservation_to_the_next_of_its_size()
    {
        var farm = new PodFarm(1, cores: 4, (_, pod, question) => pod == "bad" ? PodFarm.Declines(question) : PodFarm.Bids(question, 0));
        farm.Start("early", seconds: 2).Run(1.Seconds()).Start("bad", 4000).Start("large", 4000);
        for (var i = 0; i < 100; i++) farm.Start($"later-{i:000}", seconds: 1 + i % 3);
        farm.UntilPlaced("large", maxSeconds: 10);
    }

    [Fact]
    public void A_filter_judges_a_reservation_by_the_capacity_that_will_be_free_and_is_asked_twice()
    {
        static (HostAnswer, TimeSpan) NeedsRoom(int node, string pod, HostQuestion question)
        {
            var refusal = question.Node.Free.Cpu.Value >= question.Pod.Requests.Cpu.Value ? null : "too full";
            return (new HostAnswer(question.Number, refusal, 0, "", "") { ReadsUsage = true }, 1.Milliseconds());
        }

        var farm = new PodFarm(1, cores: 4, NeedsRoom, _ => SchedulingRules.Default.WithHostFilter("room"));
        farm.Start("early", seconds: 30).Run(1.Seconds()).Start("large", 4000, seconds: 1).Start("later").UntilPlaced("later");
        Assert.Equal(["early", "large", "later"], farm.Placed.Select(one => one.Pod));
        Assert.Equal(2, farm.Calls.Count(call => call.Pod == "large"));
    }

    [Fact]
    public void Pods_that_fit_no_host_all_give_the_true_reason()
    {
        var farm = new PodFarm(3, cores: 4);
        for (var i = 0; i < 5; i++) farm.Start($"b-{i}", spec: ("spec.nodeSelector", """{"shelf":"top"}"""));
        farm.Run(5.Seconds());
        for (var i = 0; i < 5; i++) Assert.Contains("n00  rejected: needs label shelf=top, not set", farm.WhyOf($"b-{i}"));
    }

    [Fact]
    public void Deleting_the_large_pod_frees_its_host_at_once()
    {
        var farm = new PodFarm(1, cores: 4).Start("early", seconds: 50).Run(1.Seconds());
        farm.Start("large", 4000).Start("later").Run(20.Seconds());
        Assert.False(farm.IsPlaced("later"));
        farm.Ask(new DeleteObject(new ObjectName("Pod", "default", "large"), null));
        Assert.InRange(farm.UntilPlaced("later"), TimeSpan.Zero, 300.Milliseconds());
    }

    [Fact]
    public void A_backlog_starts_in_order_without_idle_capacity_and_each_pod_costs_few_bids() => CheckBacklog(pods: 100, cores: 4);

    [SystemTest]
    [Fact]
    public void So_does_a_backlog_of_thousands_on_hosts_with_110_pod_slots() => CheckBacklog(pods: 2000, cores: 200);

    void CheckBacklog(int pods, int cores)
    {
        const double Seconds = 0.5;
        var farm = new PodFarm(3, cores, checksAll: false);
        var took = farm.StartMany("b", pods, seconds: Seconds).Until(() => farm.Placed.Count == pods);

        output.WriteLine($"{took.TotalMilliseconds} ms, {farm.LotsAsked} lots asked");
        var slots = 3 * Math.Min(cores, 110);
        Assert.InRange(took.TotalSeconds, 0, (Seconds + 0.15) * pods / slots + 0.5);
        Assert.InRange(farm.LotsAsked, pods, 4 * pods);

        // The first pods start before the auctioneer has heard of all.
        var objects = farm.World.Nodes[0].Machine!.Slots.Objects;
        var starts = farm.Placed.Skip(slots).OrderBy(one => objects.Find(new ObjectName("Pod", "default", one.Pod))!.CreatedAt).ToArray();
        Assert.DoesNotContain(starts.Zip(starts.Skip(1)), pair => pair.First.At > pair.Second.At + 10.Milliseconds());
    }

    [Fact]
    public void A_backlog_outlasts_its_auctioneer()
    {
        var farm = new PodFarm(4, cores: 2).StartMany("b", 60, seconds: 1).Run(2500.Milliseconds());
        farm.World.Nodes.MinBy(node => Core.Tables.Chunk.Distance(StableHash.Of("default"), node.Id))!.LosePower();
        farm.Until(() => farm.Placed.DistinctBy(one => one.Pod).Count() == 60);
    }
}
