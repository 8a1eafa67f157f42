using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.View;
using Gossip.Simulation.Sleep;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

public class ManySleepersTests
{
    [Theory, InlineData(40), InlineData(1000)]
    [SystemTest]
    public void All_fall_asleep_and_then_cause_no_events_and_each_wakes_alone(int count)
    {
        if (count > 100) FullRun.Require(FullRun.LargeSimulation);
        var cluster = Sides.Connected(3);
        var traffic = new SimTraffic(cluster.World);
        var whenEmpty = IdleEvents(cluster);

        for (var i = 0; i < count; i++) Deploy(cluster, i);
        cluster.Until(() => cluster.ObjectsOn(0).Sleeping.All.Count() == count && !cluster.Launches().Any());

        Assert.InRange(IdleEvents(cluster), 0, whenEmpty * 1.2);
        for (var i = 0; i < 3; i++)
        {
            var call = traffic.Connect(cluster.World.Nodes[i], NameOf("Service", i * count / 3), 10.Seconds());
            cluster.For(1.Seconds());
            Assert.NotNull(call.Pod);
            Assert.Equal(i + 1, cluster.Launches().Count());
        }
    }

    [Fact]
    public void A_sleeper_is_compared_only_with_its_own_Service()
    {
        const int Count = 60;
        var cluster = Sides.Connected(1);
        var node = cluster.World.Nodes[0].Machine!;
        for (var i = 0; i < Count; i++) Deploy(cluster, i);
        var restarted = new SleeperViews(node.Slots.Objects);

        Assert.Equal(Count, restarted.Index.All.Count(sleeper => sleeper.Services.Single().Name == sleeper.Name.Name));
        Assert.InRange(restarted.Matcher.Services!.Comparisons, Count, 2 * Count);
    }

    static long IdleEvents(Cluster cluster)
    {
        var before = cluster.For(30.Seconds()).Events;
        return cluster.For(30.Seconds()).Events - before;
    }

    static ObjectName NameOf(string kind, int number) => new(kind, "team", $"web{number}");

    static void Deploy(Cluster cluster, int number)
    {
        cluster.ApplyOn(0, NameOf("Service", number), $$"""{"selector":{"app":"shop","part":"web{{number}}"},"ports":[{"port":80}]}""");
        cluster.ApplyOn(0, NameOf("Deployment", number), $$"""
            {"template":{"metadata":{"labels":{"app":"shop","part":"web{{number}}"} },
              "spec":{"runtimeClassName":"process","containers":[{"name":"main","image":"i"}]} } }
            """, new ObjectField(Fields.Annotations, """{"gossip.dev/idle-timeout":"1s"}"""u8.ToArray()));
    }
}
