using Gossip.Core.Scheduling;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Time;
using static Gossip.Simulation.Tests.PodFarm;

namespace Gossip.Simulation.Tests;

/// <summary>A15 and A16: the bids of host apps decide, and cost few calls.</summary>
public class HostBidTests(ITestOutputHelper output)
{
    static int MaxCalls(PodFarm farm) => farm.Calls.CountBy(call => (call.Node, call.Pod)).Max(count => count.Value);

    [SystemTest]
    [Theory, InlineData(1UL, true), InlineData(2UL, false)]
    public void A_burst_fills_the_best_host_and_then_the_next_best(ulong seed, bool isAtOnce)
    {
        int[] bids = [5, 1000, -7];
        var farm = new PodFarm(3, cores: 64, (node, _, question) => Bids(question, bids[node], node == 1 ? 20 : 1), seed: seed);
        if (isAtOnce) farm.StartMany("b", 200, cpu: 100);
        for (var i = 0; i < 200 && !isAtOnce; i++) farm.Start($"b-{i:000}", cpu: 100);
        var took = farm.Until(() => farm.Placed.Count == 200);

        output.WriteLine($"{took.TotalMilliseconds} ms, {farm.Calls.Count} calls, {farm.LotsAsked} lots asked");
        Assert.Equal([90, 110, 0], farm.Counts());
        Assert.Equal(1, MaxCalls(farm));
        var why = farm.Run(2.Seconds()).WhyOf(farm.Placed.First(one => one.Node == 1).Pod);
        Assert.Contains("its rules bid 1000, and next best was n00 with 5", why);
        Assert.Contains("n02  bid -7, score ", why);
    }

    [SystemTest]
    [Theory, InlineData(12, true), InlineData(40, true), InlineData(40, false)]
    public void The_best_of_more_hosts_than_a_round_usually_asks_wins(int nodes, bool allHaveRules)
    {
        var farm = new PodFarm(
            nodes, cores: 4, (node, pod, question) => Bids(question, pod == $"for-{node}" ? 1 : 0),
            node => allHaveRules || node % 10 == 7 ? SchedulingRules.Default.WithBidRules(Kind) : null, checksAll: false);
        foreach (var node in Enumerable.Range(0, nodes).Where(node => node % 10 == 7))
        {
            farm.Start($"for-{node}").UntilPlaced($"for-{node}");
            Assert.Equal(node, farm.NodeOf($"for-{node}"));
        }
    }

    [Fact]
    public void A_node_without_rules_bids_zero_and_scores_break_ties()
    {
        var farm = new PodFarm(
            3, cores: 8, (_, pod, question) => Bids(question, pod.StartsWith("low", StringComparison.Ordinal) ? -1 : 1),
            node => node == 0 ? null : SchedulingRules.Default.WithBidRules(Kind));
        farm.StartMany("low", 3).StartMany("high", 8).Until(() => farm.Placed.Count == 11);
        Assert.Equal([3, 4, 4], farm.Counts());
    }

    [Fact]
    public void Why_tells_bid_from_score_also_if_only_nodes_without_rules_have_bid()
    {
        var farm = new PodFarm(
            3, cores: 4, (_, _, question) => Declines(question), node => node == 2 ? SchedulingRules.Default.WithBidRules(Kind) : null);
        var why = farm.Start("b").Run(2.Seconds()).WhyOf("b");
        Assert.Contains("n00  bid 0, score ", why);
        Assert.Contains("n01  bid 0, score ", why);
    }

    [Fact]
    public void A_slow_rule_is_waited_for_and_delays_no_pod_of_another_kind()
    {
        var farm = new PodFarm(3, cores: 4, (node, _, question) => Bids(question, node, node == 2 ? 20_000 : 1));
        farm.Start("slow").Run(300.Milliseconds());
        Assert.InRange(farm.Start("plain", kind: "other").UntilPlaced("plain"), TimeSpan.Zero, 300.Milliseconds());
        farm.UntilPlaced("slow");

        Assert.Equal(2, farm.NodeOf("slow"));
        Assert.Equal(["slow", "slow", "slow"], farm.Calls.Select(call => call.Pod));
    }

    [Fact]
    public void A_younger_pod_does_not_take_the_room_of_one_that_is_being_rated()
    {
        var farm = new PodFarm(1, cores: 1, (_, _, question) => Bids(question, 1, 900));
        farm.Start("first", seconds: 1).Run(200.Milliseconds()).Start("second", cpu: 500, kind: "other").UntilPlaced("second");
        Assert.Equal(["first", "second"], farm.Placed.Select(one => one.Pod));
    }

    [Fact]
    public void A_host_whose_rule_hangs_delays_two_pods_and_wins_again_when_it_has_recovered()
    {
        var hangs = true;
        var farm = new PodFarm(3, cores: 64, (node, _, question) => node == 2 && hangs ? TimesOut(question) : Bids(question, node));
        var waits = Enumerable.Range(0, 20).Select(i => farm.Start($"b-{i}").UntilPlaced($"b-{i}")).ToArray();
        Assert.Equal(2, waits.Count(wait => wait > 900.Milliseconds()));
        Assert.Equal([0, 20, 0], farm.Counts());
        Assert.Contains("n02  rejected: too slow", farm.Run(1.Seconds()).WhyOf("b-19"));

        hangs = false;
        farm.Start("probe").Run(1.Seconds()).Start("later").UntilPlaced("later");
        Assert.Equal(2, farm.NodeOf("later"));
    }

    [SystemTest]
    [Fact]
    public void A_hanging_rule_delays_a_burst_by_one_timeout()
    {
        var farm = new PodFarm(3, cores: 64, (node, _, question) => node == 2 ? TimesOut(question) : Bids(question, node));
        var took = farm.StartMany("b", 200, cpu: 100).Until(() => farm.Placed.Count == 200);

        Assert.InRange(took, 1.Seconds(), 1900.Milliseconds());
        Assert.InRange(farm.Calls.Count(call => call.Node == 2), 1, RuleCalls.MaxRunning + 2);
    }

    [Fact]
    public void A_full_host_is_not_asked()
    {
        var farm = new PodFarm(2, cores: 1, (node, _, question) => Bids(question, node));
        farm.StartMany("first", 2, seconds: 30).Start("waits").Run(20.Seconds());
        var calls = farm.Calls.Count;
        Assert.DoesNotContain(farm.Run(5.Seconds()).Calls, call => call.At > farm.Placed[^1].At);

        farm.UntilPlaced("waits");
        Assert.InRange(farm.Calls.Count - calls, 1, 2);
    }

    [Fact]
    public void A_host_that_declined_is_asked_again_ever_more_slowly_and_the_pod_holds_up_no_other()
    {
        var declines = true;
        var farm = new PodFarm(2, cores: 2, (_, pod, question) => declines && pod == "unwanted" ? Declines(question) : Bids(question, 0));
        farm.Start("unwanted").StartMany("b", 40, seconds: 1).Run(2.Minutes());
        Assert.Equal(40, farm.Placed.Count);
        Assert.InRange(farm.Calls.Count(call => call is { Node: 0, Pod: "unwanted" }), 8, 20);
        Assert.Contains("n00  rejected: declined: no checkout", farm.WhyOf("unwanted"));

        declines = false;
        farm.UntilPlaced("unwanted", maxSeconds: 16);
    }

    [SystemTest]
    [Fact]
    public void A_backlog_is_rated_about_once_and_one_host_that_declines_it_does_not_change_that()
    {
        var farm = new PodFarm(3, cores: 4, (node, _, question) => node == 0 ? Declines(question) : Bids(question, node), checksAll: false);
        var took = farm.StartMany("b", 300, seconds: 0.1).Until(() => farm.Placed.Count == 300);

        output.WriteLine($"{took.TotalMilliseconds} ms, {farm.Calls.Count} calls, {farm.LotsAsked} lots asked");
        Assert.InRange(farm.Calls.Count(call => call.Node == 2), 1, 2 * 300);
        Assert.InRange(farm.Calls.Count(call => call.Node == 0), 1, 5 * 300);
        Assert.InRange(farm.LotsAsked, 1, 40 * 300);
    }

    [Fact]
    public void A_score_for_every_pod_draws_a_whole_burst_with_one_call_for_each()
    {
        var farm = new PodFarm(
            3, cores: 64,
            (node, _, question) => (new HostAnswer(question.Number, null, node == 1 ? 100_000 : 0, "", ""), 20.Milliseconds()),
            _ => SchedulingRules.Default.WithHostScore("cache", 100));
        farm.StartMany("b", 60, cpu: 100).Ask(Manifests.Deployment("web", 20, 100)).Until(() => farm.Placed.Count == 80);

        Assert.Equal([0, 80, 0], farm.Counts());
        Assert.InRange(farm.Calls.Count(call => call.Node == 1), 61, 62);
    }

    [Fact]
    public void A_filter_that_reads_the_free_capacity_holds_in_a_burst()
    {
        (HostAnswer, TimeSpan) KeepsHalf(int node, string pod, HostQuestion question)
        {
            var refusal = question.Node.Free.Cpu.Value > 10_000 ? null : "keeps half";
            return (new HostAnswer(question.Number, refusal, 0, "", "") { ReadsUsage = true }, 1.Milliseconds());
        }

        var farm = new PodFarm(3, cores: 20, KeepsHalf, _ => SchedulingRules.Default.WithHostFilter("half"));
        farm.StartMany("b", 30).Until(() => farm.Placed.Count == 30);
        Assert.InRange(farm.Calls.Count(call => call.Node == 1), 10, 4 * 30);

        Assert.Equal([10, 10, 10], farm.StartMany("more", 5).Run(3.Seconds()).Counts());
    }

    [Fact]
    public void Lost_messages_and_a_host_that_dies_while_it_rates_only_delay_the_pods()
    {
        var farm = new PodFarm(4, cores: 64, (node, _, question) => Bids(question, node, node == 3 ? 900 : 20));
        farm.World.Network.Faults = farm.World.Network.Faults with { Loss = 0.1 };
        farm.StartMany("b", 20).Run(500.Milliseconds());
        farm.World.Nodes[3].LosePower();

        farm.Until(() => farm.Placed.Count == 20);
        Assert.Equal([0, 0, 20, 0], farm.Counts());
    }
}
