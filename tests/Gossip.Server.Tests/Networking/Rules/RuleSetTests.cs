using System.Collections.Immutable;
using FsCheck.Xunit;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Networking.Rules;

namespace Gossip.Networking.Tests.Rules;

public class RuleSetTests
{
    /// <summary>Service <c>i</c> at 10.96.1.i, with so many pods; where there are some, 100.64.1.i is isolated.</summary>
    internal static NetworkPlan Plan(params int[] pods)
    {
        var balancers = pods.Select((count, i) => new Balancer(
            $"default/s{i}:80/tcp", PortProtocol.Tcp, [new Frontend(new Ipv4(0x0A60_0100 + (uint)i), 80)],
            [.. Enumerable.Range(0, count).Select(pod => new Backend(new Ipv4(0x6440_0000 + (uint)pod), 8080))], false, true));
        return new NetworkPlan([.. balancers], [], [], [])
        {
            Gossip = [new Frontend(null, 7373), new Frontend(new Ipv4(0xC000_0201), 7373)],
            Isolated = [.. pods.Select((count, i) => (count, i)).Where(one => one.count > 0).Select(one => Isolated(one.i, one.count))],
        };
    }

    static IsolatedPods Isolated(int number, int peers) => new(
        number % 2 == 0 ? Traffic.Ingress : Traffic.Egress, $"default/p{number}", [new Ipv4(0x6440_0100 + (uint)number)],
        [
            new Passage(
                [new Interval(0x6440_0000, 0x6440_0000 + (uint)peers), Interval.Of(0x0A00_0001)], PortProtocol.Tcp,
                [Interval.Of(80), new Interval(90, 99)]),
            new Passage([Interval.All], PortProtocol.Udp, [Passage.AnyPort]),
        ]);

    [Fact]
    public void An_isolated_pod_has_a_rule_for_each_passage_and_refuses_the_rest()
    {
        var rules = RuleSet.Of(Plan(1));
        var (pod, chain) = Assert.Single(rules.Elements["ingress"]);
        Assert.Equal("100.64.1.0", pod);
        Assert.Equal(
            [
                "ip saddr { 100.64.0.0-100.64.0.1, 10.0.0.1 } meta l4proto tcp th dport { 80, 90-99 } accept",
                "meta l4proto udp accept",
                "reject with icmp type admin-prohibited",
            ],
            rules.Chains[chain].Select(rule => rule.Split(" comment ")[0]));
    }

    [Fact]
    public void The_first_script_makes_all_and_the_next_only_what_changed()
    {
        var (one, two) = (RuleSet.Of(Plan(1, 1, 0)), RuleSet.Of(Plan(1, 2, 1)));
        var first = one.Since(new RuleSet());
        Assert.Contains("add element ip gossip services { 10.96.1.0 . tcp . 80 : goto to-", first, StringComparison.Ordinal);
        Assert.Contains("add element ip gossip unserved { 10.96.1.2 . tcp . 80 }", first, StringComparison.Ordinal);
        Assert.Contains("add element ip gossip nodes { 192.0.2.1 . tcp . 7373, 192.0.2.1 . udp . 7373 }", first, StringComparison.Ordinal);
        var next = two.Since(one);
        Assert.Contains("delete element ip gossip unserved { 10.96.1.2 . tcp . 80 }", next, StringComparison.Ordinal);
        Assert.Contains("numgen random mod 2 map { 0 : 100.64.0.0 . 8080, 1 : 100.64.0.1 . 8080 }", next, StringComparison.Ordinal);
        Assert.DoesNotContain("10.96.1.0", next, StringComparison.Ordinal);
        Assert.Equal("", two.Since(RuleSet.Of(Plan(1, 2, 1))));
    }

    /// <summary>Whatever the way, the table is what the last plan says.</summary>
    [Property(MaxTest = 50)]
    public void Scripts_lead_from_any_plan_to_any_other(byte[] before, byte[] after)
    {
        var from = RuleSet.Of(Plan([.. before.Select(count => count % 3)]));
        var to = RuleSet.Of(Plan([.. after.Select(count => count % 3)]));
        var table = new Table();
        table.Run(from.Since(new RuleSet()));
        table.Run(to.Since(from));
        var straight = new Table();
        straight.Run(to.Since(new RuleSet()));
        Assert.Equal(straight.ToString(), table.ToString());
    }

    [Fact]
    public void A_set_that_follows_its_plans_equals_a_new_one_and_the_first_balancer_has_a_contested_address()
    {
        var random = new Random(5);
        List<Balancer> balancers = [];
        var rules = new RuleSet();
        var table = new Table();
        for (var step = 0; step < 400; step++)
        {
            for (var edits = random.Next(4); edits > 0; edits--)
            {
                var name = $"default/s{random.Next(8)}";
                var moved = random.Next(2) == 0 ? balancers.Find(one => one.Name == name) : null;
                var made = random.GetItems(Plan(random.Next(3), random.Next(3), random.Next(3)).Balancers.AsSpan(), 1)[0];
                made = made with { Name = name, Service = new("Service", "", name), MaySleep = step % 2 == 0 };
                balancers.RemoveAll(one => one.Name == name);
                if (random.Next(3) > 0) balancers.Insert(random.Next(balancers.Count + 1), moved ?? made);
            }
            var plan = Plan(random.Next(3)) with { Balancers = [.. balancers] };
            var next = RuleSet.Of(plan, rules);
            table.Run(next.Since(rules));
            rules = next;

            var straight = new Table();
            straight.Run(RuleSet.Of(plan).Since(new RuleSet()));
            Assert.Equal(straight.ToString(), table.ToString());
            var firsts = balancers.Where(one => one.MaySleep || !one.To.IsEmpty).DistinctBy(one => one.At[0]);
            Assert.Equal(
                RuleSet.Of(plan with { Balancers = [.. firsts] }).Elements.GetValueOrDefault("services"),
                rules.Elements.GetValueOrDefault("services"));
        }
    }

    /// <summary>What nft would hold: enough of it to run the scripts, and it refuses what nft refuses.</summary>
    sealed class Table
    {
        readonly SortedDictionary<string, string> chains = new(StringComparer.Ordinal);
        readonly SortedDictionary<string, string> elements = new(StringComparer.Ordinal);

        public void Run(string script)
        {
            foreach (var line in script.Split('\n', StringSplitOptions.RemoveEmptyEntries))
            {
                var words = line.Split(' ', 6);
                switch (words[0], words[1])
                {
                    case ("add", "chain"): chains.TryAdd(words[4], ""); break;
                    case ("flush", "chain"): chains[words[4]] = ""; break;
                    case ("add", "rule"): chains[words[4]] += words[5]; break;
                    case ("delete", "chain"):
                        Assert.DoesNotContain($"goto {words[4]}", elements.Values);
                        Assert.True(chains.Remove(words[4]));
                        break;
                    default:
                        foreach (var element in words[5].Trim('{', '}', ' ').Split(", ").Select(element => element.Split(" : ")))
                            if (words[0] == "delete") Assert.True(elements.Remove($"{words[4]} {element[0]}"), line);
                            else elements.Add($"{words[4]} {element[0]}", element.ElementAtOrDefault(1) ?? "");
                        break;
                }
            }
        }

        public override string ToString() => string.Join('\n', chains.Concat(elements).Select(one => $"{one.Key} = {one.Value}"));
    }
}
