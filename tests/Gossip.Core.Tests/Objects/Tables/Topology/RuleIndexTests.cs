using FsCheck.Xunit;
using Gossip.Core.Requests;
using Gossip.Core.Tables.Topology;
using static Gossip.Core.Tests.Tables.Topology.Neighbourhood;

namespace Gossip.Core.Tests.Tables.Topology;

/// <summary>Rules and templates find each other by their labels.</summary>
public sealed class RuleIndexTests
{
    static readonly string[] Selectors =
    [
        """{"matchLabels":{"app":"a"}}""",
        """{"matchLabels":{"app":"b","tier":"x"}}""",
        """{"matchExpressions":[{"key":"app","operator":"In","values":["a"]}]}""",
        """{"matchExpressions":[{"key":"app","operator":"In","values":["a","b"]}]}""",
        """{"matchExpressions":[{"key":"app","operator":"NotIn","values":["a"]}]}""",
        "{}",
    ];

    [Property]
    public void In_any_order_a_rule_counts_exactly_the_pods_that_it_selects((byte Name, byte Rule, byte App)[] steps)
    {
        var near = new Neighbourhood();
        foreach (var (name, rule, app) in steps)
        {
            var pod = $"p{name % 8}";
            if (near.Slots.Find("default", pod) is { } present)
            {
                near.Take(pod);
                near.Cluster.Do(new DeleteObject(present.Workload, null));
                continue;
            }
            var spec = rule % 8 < Selectors.Length ? AntiAffinity(Selectors[rule % 8]) : "";
            near.With(pod, $"{"abc"[app % 3]}", "a1", spec, labels: app % 2 == 0 ? "\"tier\":\"x\"" : "");
        }

        var slots = near.Slots.Slots.ToArray();
        foreach (var slot in slots.Where(slot => !slot.Template.PodAffinity.IsNone))
        {
            var tally = Assert.Single(slot.Rules!.AntiAffinity);
            var selected = slots.Where(other => tally.SpeaksOf(other.Template, "default")).ToHashSet();
            Assert.Equal(selected.Count, tally.Total);
            Assert.True(selected.SetEquals(near.Cluster.Placed.SlotsIn(tally)));
            Assert.True(selected.SetEquals(slots.Where(other => other.Rules?.RefusedBy.Contains(slot.Rules.Carried[0]) == true)));
        }
    }

    [Fact]
    public void A_template_meets_only_the_rules_that_ask_for_one_of_its_labels()
    {
        var near = new Neighbourhood();
        var book = new RuleBook([], new NamespaceBook());
        var templates = Enumerable.Range(0, 100).Select(i => near.Pod($"p{i}", $"app{i}", Apart($"app{i}")).Template).ToArray();
        foreach (var template in templates) book.Make(template, "default");
        Assert.Equal(200, book.Tallies.Count);
        Assert.All(templates, template => Assert.Equal(2, book.CandidatesFor(template).Count()));
    }

    static string AntiAffinity(string selector) => $$"""
        "affinity":{"podAntiAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":[
          {"topologyKey":"zone","labelSelector":{{selector}} }]} }
        """;
}
