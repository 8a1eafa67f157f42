using System.Text;
using Gossip.Core.KindPods;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Templates;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests.Library;

/// <summary>The invariants K1 to K4 of protocols/pods-of-kinds.md.</summary>
public sealed class WarmPoolTests
{
    const string Kind = "server";
    const int Hosts = 4, Seats = 4;

    readonly List<(string Id, Uid Pod)> granted = [];
    World world = null!;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Concurrent_claims_of_an_id_get_one_pod_although_datagrams_are_lost(ulong seed)
    {
        var random = Launch(seed);
        ForEachLink((from, to) => world.Network.Lose(from, to, 0.05));

        for (var id = 0; id < 12; id++)
        {
            foreach (var node in world.Nodes) Claim(node, $"match-{id}");
            world.RunFor(random.Between(TimeSpan.Zero, 1.Seconds()));
        }

        Settle();
        Assert.Equal(12 * Hosts, granted.Count);
        Assert.Equal(12, granted.Distinct().Count());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void No_pod_is_claimed_twice_or_stopped_through_cuts_and_restarts(ulong seed)
    {
        var random = Launch(seed);

        for (var round = 0; round < 6; round++)
        {
            var victim = world.Nodes[random.Below(Hosts)];
            foreach (var node in world.Nodes) Claim(node, $"match-{round}-{random.Below(2)}");
            world.RunFor(random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(6)));
            if (random.Chance(0.5)) victim.Kill();
            else ForEachLink((from, to) => world.Network.Block(from, to, from == victim.Index != (to == victim.Index)));
            world.RunFor(random.Between(1.Seconds(), 10.Seconds()));
            world.Network.Heal();
            if (!victim.IsUp) victim.Start();
            world.RunFor(3.Seconds());
        }

        Settle();
        Assert.InRange(granted.Count, 18, 24);
    }

    void Settle()
    {
        world.Network.Heal();
        world.RunFor(30.Seconds());
        Assert.All(granted.Distinct().CountBy(claim => claim.Pod), pod => Assert.Equal(1, pod.Value));
        foreach (var node in world.Nodes)
        {
            KindPodPage? page = null;
            node.Ask(new ListKindPods(Kind), reply => page = (KindPodPage)reply);
            world.RunFor(TimeSpan.FromMilliseconds(10));
            var running = page!.Pods.Where(pod => pod.IsReady).ToArray();
            Assert.Subset(running.Select(pod => (pod.Id!, pod.Uid)).ToHashSet(), granted.ToHashSet());
            Assert.Equal(Seats, running.Count(pod => pod.Id is null));
        }
    }

    /// <summary>Repeats the request as the library does, until the node has an answer or its process ends.</summary>
    void Claim(SimNode node, string id) => node.Ask(new ClaimWarmPod(Kind, id), reply =>
    {
        if (reply is KindPodFound { Pod: { } pod }) granted.Add((id, pod.Uid));
        else world.After(TimeSpan.FromMilliseconds(200), () => ClaimIfUp(node, id));
    });

    void ClaimIfUp(SimNode node, string id)
    {
        if (node.IsUp) Claim(node, id);
    }

    static void ForEachLink(Action<int, int> change)
    {
        for (var from = 0; from < Hosts; from++)
            for (var to = 0; to < Hosts; to++)
                if (from != to) change(from, to);
    }

    RandomStream Launch(ulong seed)
    {
        var name = PodPool.NameOf(Kind);
        NodeCard Card(int index) => Manifests.Node(index, 40) with
        {
            Runtimes = [$"{RuntimeNames.InProcess}/{name.Name}", RuntimeNames.Process],
        };
        world = new World(Hosts, seed, NodeTimings.Lan, Card, () => "", WorldFaults.None with { Seeds = 1, KeepsVoters = true });
        foreach (var node in world.Nodes) node.Start();
        world.RunFor(20.Seconds());
        world.Nodes[0].Ask(new CreateObject(name, PodPool.ApiVersion,
        [
            new ObjectField(PodPool.CountField, Encoding.UTF8.GetBytes($"{Seats}")),
            new ObjectField(PodPool.HashField, "\"1\""u8.ToArray()),
            new ObjectField(PodPool.PodField, Encoding.UTF8.GetBytes($$"""
                {"metadata.labels": {"{{KindPod.KindLabel}}": "{{Kind}}"},
                 "metadata.annotations": {"{{KindPod.ArgumentAnnotation}}": "0", "{{KindPod.PoolAnnotation}}": "1"},
                 "spec.runtimeClassName": "process", "spec.restartPolicy": "Never",
                 "spec.containers": [{"name": "main", "image": "none", "command": ["server"]}]}
                """)),
        ]), reply => Assert.IsType<ObjectStored>(reply));
        world.RunFor(5.Seconds());
        return new RandomStream(seed);
    }
}
