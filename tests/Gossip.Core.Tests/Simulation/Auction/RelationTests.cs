using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Simulation.Time;
using static Gossip.Simulation.Tests.PlanTests;

namespace Gossip.Simulation.Tests;

/// <summary>Workloads that follow, exclude, replace and wait for each other.</summary>
[SystemTest]
public sealed class RelationTests
{
    readonly Cluster cluster = Cluster.Of(3).For(5.Seconds());

    [Fact]
    public void A_pattern_keeps_pods_apart_both_ways_and_a_follower_returns_with_its_unit()
    {
        Create("side", follows: ["web-1"]);
        Create("web-1", """ "gossip.dev/conflicts":"web-[0-9].service" """);
        Create("web-2", """ "gossip.dev/conflicts":"web-*" """);
        Create("web-3");
        Assert.Equal([0, 1, 2], ((string[])["web-1", "web-2", "web-3"]).SelectMany(NodesOf).Order());
        var (lost, freed) = (Assert.Single(NodesOf("side")), NodesOf("web-2"));
        Assert.Equal([lost], NodesOf("web-1"));

        cluster.LoseMachine(lost).For(60.Seconds());
        Assert.Empty(NodesOf("web-1").Concat(NodesOf("side")));

        Delete("web-2");
        Assert.Equal(freed, NodesOf("web-1"));
        Assert.Equal(freed, NodesOf("side"));
    }

    [Fact]
    public void A_follower_of_two_moves_with_a_replaced_unit_and_leaves_when_one_is_gone()
    {
        Create("old");
        Create("cache", follows: ["old"]);
        Create("side", follows: ["old", "cache"]);
        var first = Assert.Single(NodesOf("side"));

        Create("new", """ "gossip.dev/replaces":"old" """, node: first);
        Assert.Equal([first], NodesOf("new"));
        Assert.NotEqual(first, Assert.Single(NodesOf("old")));
        Assert.Equal(NodesOf("old"), NodesOf("side"));

        Delete("cache");
        Assert.Empty(NodesOf("side"));
    }

    [Fact]
    public void A_follower_moves_with_a_unit_that_is_drained()
    {
        Create("web");
        Create("side", follows: ["web"]);
        var first = Assert.Single(NodesOf("side"));
        cluster.Drain(first).For(60.Seconds());
        Assert.NotEqual(first, Assert.Single(NodesOf("side")));
        Assert.Equal(NodesOf("web"), NodesOf("side"));
    }

    [Fact]
    public void Pods_wait_for_and_stop_with_other_workloads()
    {
        Create("requirer", """ "gossip.dev/requires":"db" """);
        Create("bound", """ "gossip.dev/binds-to":"db" """);
        Create("early", """ "gossip.dev/after":"db" """);
        Assert.Equal("early", Running());

        Create("db", """ "gossip.dev/requires":"disk" """);
        Create("late", """ "gossip.dev/after":"db" """);
        Assert.Equal("early requirer", Running());

        Create("disk");
        Assert.Equal("bound db disk early late requirer", Running());

        Delete("db");
        Assert.Equal("disk early late", Running());

        string Running() => string.Join(' ', cluster.RunningNow.Select(pod => pod.Split('-')[0]).Order(StringComparer.Ordinal));
    }

    int[] NodesOf(string name) =>
        [.. cluster.RunningNow.Where(pod => pod.StartsWith($"{name}-", StringComparison.Ordinal)).SelectMany(cluster.Running)];

    void Create(string name, string annotation = """ "gossip.dev/follow":"true" """, string[]? follows = null, int? node = null)
    {
        var terms = (follows ?? []).Select(unit =>
            $$"""{"topologyKey":"kubernetes.io/hostname","labelSelector":{"matchLabels":{"gossip.dev/unit":"{{unit}}"} } }""");
        var template = $$"""
            {"metadata":{"labels":{"gossip.dev/unit":"{{name}}"},
            "annotations":{"gossip.dev/unit-name":"{{name}}.service",{{annotation}} } },
            "spec":{"runtimeClassName":"process","nodeName":"{{(node is null ? "" : $"n0{node}")}}",
            "affinity":{"podAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":[{{string.Join(',', terms)}}]} },
            "containers":[{"name":"main","command":["server"]}]} }
            """;
        Ask(new CreateObject(new ObjectName("Deployment", "default", name), "apps/v1",
            [Field(Fields.Selector, $$"""{"matchLabels":{"gossip.dev/unit":"{{name}}"} }"""), Field(Fields.Template, template)]));
    }

    void Delete(string name) => Ask(new DeleteObject(new ObjectName("Deployment", "default", name), null));

    void Ask(Request request)
    {
        cluster.World.Nodes.First(node => node.Machine is not null).Ask(request, reply => Assert.False(reply is Refused, reply.ToString()));
        cluster.For(20.Seconds());
    }
}
