using System.Text;
using Gossip.Core.Instances;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Tables.Instances;
using Gossip.Core.Wire;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Tests.Library;

public sealed class InstanceLocationTests
{
    const string Set = "room";

    HostCluster cluster = null!;

    SimNode[] Nodes => cluster.Nodes;

    [Fact, SystemTest]
    public void Receivers_agree_during_a_burst_and_an_empty_host_catches_up()
    {
        Launch(4);
        Nodes[3].Report(new HostServing(false));
        cluster.Run(2);
        var first = Burst("a", 150);
        Assert.DoesNotContain(Nodes[3], first);
        Assert.All(first.CountBy(node => node), share => Assert.InRange(share.Value, 35, 65));

        Nodes[3].Report(new HostServing(true));
        cluster.Run(4);
        Assert.InRange(Burst("b", 50).Count(node => node == Nodes[3]), 40, 50);
    }

    [Fact]
    public void A_start_and_a_wake_prefer_the_asking_node_for_one_placement()
    {
        Launch(8, idleSeconds: 4);
        var asking = Nodes[5];
        foreach (var key in Keys("k", 3))
        {
            Start(asking, key);
            cluster.Run(0.6);
            Assert.Equal(asking.Id, Locate(asking, key).Host?.Id);
        }
        cluster.Run(8);
        var id = InstanceId.Of(Set, "k0");
        Assert.Equal(LocationKind.Asleep, Locate(asking, "k0").Kind);

        foreach (var key in Keys("k", 3)) cluster.Ask(Nodes[2], new BeginInstanceUse(InstanceId.Of(Set, key), PrefersSelf: true));
        cluster.Run(2);
        Assert.All(Keys("k", 3), key => Assert.Equal(Nodes[2].Id, Locate(asking, key).Host?.Id));

        cluster.Ask(asking, new EvictPod(new ObjectName("Pod", "default", id.PodNameFor("k0"))));
        cluster.Run(8);
        Assert.NotEqual(Nodes[2].Id, Locate(asking, "k0").Host!.Id);
    }

    [Fact, SystemTest]
    public void Preferences_share_rounds_in_a_large_cluster()
    {
        Launch(80);
        foreach (var key in Keys("k", 100)) Start(Nodes[7], key);
        cluster.Run(3);
        Assert.All(Keys("k", 100), key => Assert.Equal(Nodes[7].Id, Locate(Nodes[7], key).Host?.Id));
        Assert.InRange(cluster.Sent.Where(sent => sent.Key.Kind == MessageKind.AwardResponse).Sum(sent => sent.Value), 1, 400);
    }

    [Theory, InlineData("cordoned"), InlineData("low on memory"), InlineData("overloaded")]
    public void An_unfit_host_is_not_likely_and_its_preference_delays_nothing(string condition)
    {
        Launch(3);
        var unfit = Nodes[1];
        if (condition == "cordoned") cluster.Cordon(unfit);
        if (condition == "low on memory") unfit.Report(new LoadMeasured(default, default, []) { IsMemoryLow = true });
        foreach (var node in condition == "overloaded" ? Nodes : [])
        {
            var size = Load.Of(node.Config.Card.Allocatable);
            for (var i = 0; i < 3; i++) node.Report(new LoadMeasured(size, node == unfit ? size : default, []));
        }
        cluster.Run(1);
        Assert.All(Keys("k", 30), key => Assert.NotEqual(unfit.Id, Locate(Nodes[0], key).Host!.Id));

        Start(unfit, "k");
        cluster.Run(0.3);
        Assert.True(Locate(unfit, "k") is { Kind: not LocationKind.Unknown, Host: { } host } && host.Id != unfit.Id);
    }

    [Fact]
    public void An_unplaced_instance_has_no_host_and_its_next_change_is_signalled_once()
    {
        cluster = HostCluster.Start(2);
        var signals = 0;
        Nodes[0].Signalled += (_, change) => signals += change is LocationChanged ? 1 : 0;
        Assert.True(Locate(Nodes[0], "k") is { Kind: LocationKind.Unknown, Host: null });
        Start(Nodes[0], "k");
        cluster.Run(1);
        Assert.True(Locate(Nodes[0], "k") is { Kind: LocationKind.Starting, Host: null });

        Declare(idleSeconds: 0);
        cluster.Run(3);
        Assert.Equal(LocationKind.Running, Locate(Nodes[0], "k").Kind);
        Assert.Equal(1, signals);
    }

    [Fact]
    public void A_drain_and_its_end_are_signalled_but_sleep_is_no_drain()
    {
        Launch(2, idleSeconds: 1);
        var id = InstanceId.Of(Set, "k");
        List<NodeId?> draining = [];
        Nodes[0].Signalled += (_, change) =>
        {
            if (change is InstanceChanged { Found: var found }) draining.Add(found.DrainingOn?.Id);
        };
        Start(Nodes[1], "k");
        bool IsAsleep() => Nodes[0].Machine!.Slots.Instances.Find(id) is { IsIdle: true };
        Assert.True(cluster.World.RunUntil(IsAsleep, TimeSpan.FromSeconds(10), TimeSpan.FromMilliseconds(1)));
        cluster.Ask(Nodes[0], new BeginInstanceUse(id, PrefersSelf: true));
        cluster.Run(5);
        Assert.All(draining, host => Assert.Null(host));

        // The next run stays unplaced, so it causes no signal.
        foreach (var node in Nodes) cluster.Cordon(node);
        cluster.Ask(Nodes[1], new StartInstance(id, "k", "2"u8.ToArray()));
        cluster.Run(5);
        Assert.Contains(Nodes[0].Id, draining);
        Assert.Null(draining[^1]);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Rebalancing_waits_unless_a_host_joins(bool joins)
    {
        Launch(3);
        Nodes[2].Kill();
        cluster.Run(20);
        foreach (var key in Keys("k", 6)) Start(Nodes[0], key);
        cluster.Run(40);
        Assert.Equal(6, Nodes[0].Runtime.Pods.Count);

        if (joins) Nodes[2].Start();
        cluster.Run(joins ? 60 : 220);
        Assert.Equal(joins ? 2 : 3, Nodes[0].Runtime.Pods.Count);
    }

    [Fact]
    public void A_spelling_resolves_to_the_exact_then_the_canonical_then_any_stored_key()
    {
        Launch(2);
        foreach (var key in (string[])["7", "007", "08", "+8"]) Start(Nodes[0], key);
        cluster.Run(1);
        string[] spellings = ["007", "07", "08", "8", " +9", "-0", "x"];
        Assert.Equal(["007", "7", "08", "+8", "9", "0", "x"], spellings.Select(key => Locate(Nodes[1], key, KeyFormat.Integer).Key));
        Assert.Equal(spellings, spellings.Select(key => Locate(Nodes[1], key).Key));
    }

    static IEnumerable<string> Keys(string prefix, int count) => Enumerable.Range(0, count).Select(number => $"{prefix}{number}");

    static void Start(SimNode node, string key) =>
        node.Ask(new StartInstance(InstanceId.Of(Set, key), key, "1"u8.ToArray()) { PrefersSelf = true }, _ => { });

    /// <summary>Starts 50 keys a second on their likely hosts, and returns those.</summary>
    SimNode[] Burst(string prefix, int count)
    {
        Dictionary<string, SimNode> chosen = [];
        var disagreements = 0;
        foreach (var key in Keys(prefix, count))
        {
            HashSet<NodeId> hosts = [];
            foreach (var node in Nodes)
                node.Ask(new LocateInstance(Set, key, KeyFormat.Text), reply => hosts.Add(((InstanceLocation)reply).Host!.Id));
            cluster.Run(0.02);
            disagreements += hosts.Count - 1;
            chosen[key] = Nodes.First(node => hosts.Contains(node.Id));
            Start(chosen[key], key);
        }
        cluster.Run(2);
        Assert.InRange(disagreements, 0, count / 50);
        Assert.All(chosen, one => Assert.Equal(one.Value.Id, Locate(Nodes[0], one.Key).Host?.Id));
        return [.. chosen.Values];
    }

    InstanceLocation Locate(SimNode node, string key, KeyFormat format = KeyFormat.Text) =>
        Assert.IsType<InstanceLocation>(cluster.Ask(node, new LocateInstance(Set, key, format)));

    [Theory, InlineData(0), InlineData(600)]
    public void An_instance_leaves_a_host_whose_disk_hangs_and_stays_away(int idleSeconds)
    {
        Launch(3, idleSeconds);
        var (sound, hung) = (Nodes[1], Nodes[0]);
        Start(hung, "k");
        cluster.Run(2);
        Assert.Equal(hung.Id, Locate(sound, "k").Host?.Id);

        hung.SyncDelay = TimeSpan.FromHours(1);
        hung.Ask(new BeginInstanceUse(InstanceId.Of(Set, "k"), PrefersSelf: true), _ => { });
        Start(sound, "other"); // Its row is written to each disk.
        cluster.Run(20);

        var moved = Locate(sound, "k");
        Assert.Equal(LocationKind.Running, moved.Kind);
        Assert.NotEqual(hung.Id, moved.Host!.Id);
        Assert.DoesNotContain(hung.Runtime.Pods.Values, pod => pod.IsAnythingUp);

        hung.SyncDelay = sound.SyncDelay;
        hung.EndSync();
        cluster.Run(10);
        Assert.All(Nodes, node => Assert.Equal(moved.Host.Id, Locate(node, "k").Host?.Id));
    }

    void Launch(int hosts, int idleSeconds = 0)
    {
        cluster = HostCluster.Start(hosts);
        Declare(idleSeconds);
        cluster.Run(2);
    }

    void Declare(int idleSeconds) => cluster.Ask(Nodes[0], new CreateObject(InstanceSetKind.NameOf(Set), InstanceSetKind.ApiVersion,
    [
        new ObjectField(InstanceSetKind.IdleField, Encoding.UTF8.GetBytes($"{idleSeconds}")),
        new ObjectField(Fields.Template, """
            {"metadata":{"annotations":{"gossip.dev/handover":"stop-first","gossip.dev/rebalance":"true"}},
             "spec":{"runtimeClassName":"process","containers":[{"name":"room","image":"room","command":["server"]}]}}
            """u8.ToArray()),
    ]));
}
