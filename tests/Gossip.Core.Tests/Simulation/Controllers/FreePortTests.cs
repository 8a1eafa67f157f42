using Gossip.Core.KindPods;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Tests;

/// <summary>Throughout these tests, the checker A1 fails a node that gives one port to two pods.</summary>
public sealed class FreePortTests
{
    const string TwoPorts = """ "gossip.dev/free-ports":"game/UDP,admin/TCP" """;

    static readonly int[] All = [.. Enumerable.Range(FreePort.First, FreePort.Last - FreePort.First + 1)];

    [Fact]
    public void Every_node_shows_the_ports_that_the_runtime_publishes()
    {
        var cluster = new LoadedCluster([4, 4]).Deploy("game", 6, annotations: TwoPorts).Run(4);

        Assert.True(cluster.AreReady(6));
        foreach (var viewer in cluster.World.Nodes)
            foreach (var placement in Placements(viewer))
            {
                var published = cluster.World.NodeOf(placement.Node)!.Runtime.Pods[placement.Run].Launch.Template.Containers[0].Ports;
                Assert.Equal(["game", "admin"], published.Select(port => port.Name));
                Assert.Equal([PortProtocol.Udp, PortProtocol.Tcp], published.Select(port => port.Protocol));
                Assert.Equal(published, FreePorts.Of(placement).Select(port => port.AsPublished()));
            }
    }

    [Fact]
    public void A_pod_of_a_kind_that_does_not_listen_is_told_that_loopback_does_not_count()
    {
        var farm = new PodFarm(nodes: 1, cores: 4);
        var node = farm.World.Nodes[0];
        node.Runtime.Program = new SimProgram(ListensAfter: TimeSpan.FromSeconds(90));
        var annotations = $$"""{ {{TwoPorts}}, "{{KindPod.ArgumentAnnotation}}": "0" }""";
        farm.Start("game", spec: ("metadata.annotations", annotations)).Run(TimeSpan.FromSeconds(5));

        KindPodPage? page = null;
        node.Ask(new ListKindPods(PodFarm.Kind), reply => page = (KindPodPage)reply);
        farm.Until(() => page is not null);

        Assert.Equal("it does not listen on its ports yet; loopback does not count", Assert.Single(page!.Pods).Reason);
    }

    [Fact]
    public void A_pod_is_ready_only_once_it_listens_however_long_that_takes()
    {
        var cluster = new LoadedCluster([4]);
        var node = cluster.World.Nodes[0];
        node.Runtime.Program = new SimProgram(ListensAfter: TimeSpan.FromSeconds(90));

        cluster.Deploy("game", annotations: TwoPorts).Run(89, () => !cluster.AreReady(1));

        Assert.Contains(Placements(node).Single().Status.Notes, note => note.Reason == "NotListening");
        Assert.True(cluster.Run(3).AreReady(1));
    }

    [Fact]
    public void Ports_that_other_programs_have_are_passed_over()
    {
        var cluster = new LoadedCluster([4]);
        var node = cluster.World.Nodes[0];
        node.Runtime.BusyPorts.UnionWith(All.Where(port => port % 1000 < 800));

        cluster.Deploy("game", 3, annotations: TwoPorts).Run(10);

        Assert.True(cluster.AreReady(3));
        Assert.DoesNotContain(Numbers(node), node.Runtime.BusyPorts.Contains);
    }

    [Fact]
    public void A_pod_leaves_a_machine_whose_ports_are_all_in_use()
    {
        var cluster = new LoadedCluster([4, 4]);
        cluster.World.Nodes[0].Runtime.BusyPorts.UnionWith(All);

        cluster.Deploy("game", annotations: TwoPorts, spec: LoadedCluster.Prefers(0)).Run(60);

        Assert.Equal([0, 1], cluster.Counts());
    }

    [Fact]
    public void A_restarted_node_keeps_the_ports_of_its_pods_from_new_ones()
    {
        var cluster = WithFreePorts(4).Deploy("old", annotations: TwoPorts).Run(2);
        var node = cluster.World.Nodes[0];
        var before = Numbers(node);

        node.Kill();
        node.Start();
        cluster.Run(5).Deploy("new", 2, annotations: TwoPorts).Run(4);

        Assert.Equal([2], cluster.Counts());
        Assert.Equal(All[..4], Numbers(node).Order());
        Assert.Subset(Numbers(node).ToHashSet(), before.ToHashSet());
        Assert.Contains(Placements(node), placement => placement.Status.Containers is [{ Reason: PodReasons.NoFreePort }]);
    }

    [Fact]
    public void Fixed_host_ports_and_free_ports_keep_out_of_each_other()
    {
        var cluster = WithFreePorts(3);
        cluster.Deploy("before", container: HostPort(All[1])).Run(2).Deploy("game", annotations: TwoPorts).Run(2);
        var chosen = Placements(cluster.World.Nodes[0]).SelectMany(placement => FreePorts.Of(placement));
        var admin = chosen.Single(port => port.Name == "admin");

        cluster.Deploy("after", container: HostPort(admin.Number)).Run(4);

        Assert.Equal([All[0], All[2]], Numbers(cluster.World.Nodes[0]).Order());
        Assert.Equal([0], cluster.Counts("after"));
    }

    [Fact]
    public void The_ports_of_an_ended_pod_are_free_again_and_stay_in_its_status()
    {
        var cluster = WithFreePorts(2);
        cluster.Deploy("match", 2, annotations: TwoPorts, spec: """ "restartPolicy":"Never", """, command: "once").Run(20);

        var placements = Placements(cluster.World.Nodes[0]);
        Assert.Equal([PodPhase.Succeeded, PodPhase.Succeeded], placements.Select(placement => placement.Status.Phase));
        Assert.All(placements, placement => Assert.Equal(2, FreePorts.Of(placement).Length));
    }

    /// <summary>One node, on which a load balancer has all of the range but its first ports.</summary>
    static LoadedCluster WithFreePorts(int count)
    {
        var cluster = new LoadedCluster([4]);
        cluster.Ask(new CreateObject(new ObjectName("Service", "default", "range"), "v1",
        [
            PlanTests.Field("spec.type", "\"LoadBalancer\""),
            PlanTests.Field("spec.ports", $$"""[{"port":{{All[count]}}}]"""),
            PlanTests.Field("metadata.annotations", $$"""{"gossip.dev/port-ranges":"{{All[count]}}-{{All[^1]}}/tcp"}"""),
        ]));
        return cluster.Run(1);
    }

    static string HostPort(int number) => $$""" "ports":[{"containerPort":80,"hostPort":{{number}}}], """;

    static Admission[] Placements(SimNode node) => [.. node.Machine!.View(node.Now).Pods.Select(pod => pod.Standing).OfType<Admission>()];

    static int[] Numbers(SimNode node) => [.. Placements(node).SelectMany(placement => FreePorts.Of(placement), (_, port) => port.Number)];
}
