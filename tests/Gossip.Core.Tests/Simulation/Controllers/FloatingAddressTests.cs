using System.Text;
using Gossip.Core;
using Gossip.Core.Floating;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

public class FloatingAddressTests
{
    static readonly Ipv4 First = Ipv4.TryParse("192.0.2.50")!.Value, Second = Ipv4.TryParse("192.0.2.51")!.Value;

    readonly Dictionary<(SimNode, Ipv4), (ulong Takeover, TimeSpan At)> renewed = [];
    readonly Dictionary<SimNode, (string Obstacle, string Failure)> troubles = [];
    World world = null!;

    SimNode Holder => Assert.Single(HoldersOf(First));

    [Theory]
    [InlineData(2, 1), InlineData(3, 2), InlineData(3, 3), InlineData(20, 4)]
    public void An_address_leaves_a_lost_machine_within_three_seconds_and_does_not_move_back(int nodes, ulong seed)
    {
        Start(nodes, seed);
        var lost = Holder;
        lost.LosePower();
        Assert.True(Until(() => HoldersOf(First).Any(node => node != lost), 3.Seconds()));
        world.RunFor(5.Seconds());
        var next = Holder;

        lost.Start();
        AssertStaysWith(next, 15.Seconds());
    }

    [Fact]
    public void Host_apps_do_not_delay_a_takeover()
    {
        Start(20, 14, hostApps: 18);
        var lost = Holder;
        lost.LosePower();
        Assert.True(Until(() => HoldersOf(First).Any(node => node != lost), 3.Seconds()));
        world.RunFor(5.Seconds());
        AssertStaysWith(Holder, 10.Seconds());
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    public void After_a_partition_the_holder_that_others_reached_keeps_it_and_announces_it_again(bool cutsHolder)
    {
        Start(3, 5);
        var cut = cutsHolder ? Holder : world.Nodes.First(node => node != Holder);
        world.Cut(cut.Index..(cut.Index + 1));
        world.RunFor(40.Seconds());
        Assert.Equal(2, HoldersOf(First).Length);
        var reached = HoldersOf(First).Single(node => node != cut);
        var announced = renewed[(reached, First)].Takeover;

        world.Network.Heal();
        world.RunFor(TimeSpan.FromSeconds(1.5));

        AssertStaysWith(reached, 15.Seconds());
        Assert.NotEqual(announced, renewed[(reached, First)].Takeover);
    }

    [Fact]
    public void A_paused_holder_stops_renewing_and_does_not_take_the_address_back()
    {
        Start(3, 6);
        var paused = Holder;
        paused.Pause();
        world.RunFor(6.Seconds());
        var next = Holder;
        Assert.NotSame(paused, next);

        paused.Resume();
        AssertStaysWith(next, 10.Seconds());
    }

    [Fact]
    public void Lost_datagrams_do_not_move_it()
    {
        Start(3, 7);
        world.Network.Faults = world.Network.Faults with { Loss = 0.05 };
        AssertStaysWith(Holder, 60.Seconds());
    }

    [Fact]
    public void A_stopping_node_keeps_it_until_another_has_it()
    {
        Start(2, 8);
        var (stopping, isDone) = (Holder, false);
        world.Handle(stopping, NodeInput.StopRequested());
        stopping.Ask(new HandOverAddresses(), _ => isDone = true);

        Assert.True(Until(() => isDone || HoldersOf(First).Length == 0, 1.Seconds()));
        Assert.NotSame(stopping, Holder);
    }

    [Fact]
    public void A_cordoned_node_hands_it_over_unless_it_is_the_last()
    {
        Start(2, 9);
        var cordoned = Holder;
        var name = new ObjectName(NodeKind.Kind, "", cordoned.Config.Card.Name);
        cordoned.Ask(new CreateObject(name, "v1", [Field("spec.unschedulable", "true")]), _ => { });

        // The response to the cordon may have to leave through the address.
        world.RunFor(1500.Milliseconds());
        Assert.Same(cordoned, Holder);
        world.RunFor(2.Seconds());
        Assert.NotSame(cordoned, Holder);

        Holder.LosePower();
        world.RunFor(5.Seconds());
        Assert.Same(cordoned, Holder);
    }

    [Fact]
    public void A_failed_takeover_is_a_problem_and_moves_it_on()
    {
        Start(3, 10);
        var failing = Holder;
        troubles[failing] = ("", "the command exited with code 1");
        world.RunFor(2.Seconds());

        Assert.NotSame(failing, Holder);
        Assert.Contains("code 1", Assert.Single(Problems(failing), one => one.Type == "AddressTakeoverFailed").Message);
    }

    [Fact]
    public void An_address_that_nobody_can_hold_is_a_problem_until_somebody_can()
    {
        Start(3, 11);
        foreach (var node in world.Nodes) troubles[node] = ("eth0 is down", "");
        world.RunFor(10.Seconds());
        Assert.Empty(HoldersOf(First));
        Assert.Contains("eth0 is down", Assert.Single(Problems(world.Nodes[0]), one => one.Type == "AddressWithoutHolder").Message);

        troubles.Remove(world.Nodes[2]);
        world.RunFor(5.Seconds());
        Assert.Same(world.Nodes[2], Holder);
        Assert.DoesNotContain(Problems(world.Nodes[0]), one => one.Type == "AddressWithoutHolder");
    }

    [Fact]
    public void A_Service_keeps_its_address_when_the_one_that_had_its_port_is_deleted()
    {
        Start(3, 12);
        Assert.Empty(HoldersOf(Second));
        foreach (var name in (string[])["older", "younger"]) Balance(name);
        Assert.Single(HoldersOf(Second));

        world.Nodes[1].Ask(new DeleteObject(new(ServiceKind.Kind, "default", "older"), null), _ => { });
        world.RunFor(3.Seconds());

        foreach (var node in world.Nodes)
            Assert.Equal(Second, Assert.Single(FloatingAssignment.Of(node.Machine!.View(node.Now)).Services).Value.Address);
    }

    [Fact]
    public void The_address_of_a_Service_with_local_traffic_follows_its_pod()
    {
        Start(3, 13);
        world.Nodes[0].Ask(Manifests.Deployment("web", 1, 100), _ => { });
        Balance("web", Field("spec.externalTrafficPolicy", "\"Local\""));
        for (var round = 0; round < 2; round++)
        {
            world.RunFor(25.Seconds());
            var host = Assert.Single(world.Nodes, node => node.IsUp && node.Runtime.Pods.Count > 0);
            Assert.Equal([host], HoldersOf(Second));
            host.LosePower();
        }
    }

    void Start(int nodes, ulong seed, int hostApps = 0)
    {
        world = new(nodes, seed, NodeTimings.Lan, at => Manifests.Node(at, 4), () => "", WorldFaults.None with { Seeds = 1 });
        foreach (var node in world.Nodes.OrderBy(one => one.Config.Card.Id.Value).Take(hostApps))
        {
            node.Config = node.Config with { Card = node.Config.Card with { Labels = Labels.Of((NetworkTerms.PoliciesLabel, "false")) } };
            troubles[node] = ("it has no kernel network", "");
        }
        foreach (var node in world.Nodes)
        {
            node.Signalled = OnOrder;
            node.Start();
        }
        world.RunFor(8.Seconds());
        world.Nodes[0].Ask(new CreateObject(FloatingPool.Name, "gossip.dev/v1", FloatingPool.Fields([First, Second])), _ => { });
        world.RunFor(8.Seconds());
    }

    /// <summary>The machine: an address lives for three seconds after its last renewal.</summary>
    void OnOrder(SimNode node, HostEvent hostEvent)
    {
        if (hostEvent is not HoldAddresses { Addresses: var orders }) return;
        foreach (var (address, takeover) in orders)
            if (takeover == 0) renewed.Remove((node, address));
            else renewed[(node, address)] = (takeover, world.Elapsed);
        var (obstacle, failure) = troubles.GetValueOrDefault(node, ("", ""));
        node.Report(new AddressesChecked([.. orders.Select(order => new AddressCheck(order.Address, obstacle, failure))]));
    }

    SimNode[] HoldersOf(Ipv4 address) => Array.FindAll(
        world.Nodes, node => node.HasPower && renewed.TryGetValue((node, address), out var last) && world.Elapsed - last.At < 3.Seconds());

    void AssertStaysWith(SimNode holder, TimeSpan time) => Assert.False(Until(() => !HoldersOf(First).SequenceEqual([holder]), time));

    bool Until(Func<bool> condition, TimeSpan timeout) => world.RunUntil(condition, timeout, TimeSpan.FromMilliseconds(10));

    void Balance(string name, params ObjectField[] more)
    {
        var service = Manifests.NodeService(name);
        var fields = service.Fields.Select(field => field.Path == "spec.type" ? Field(field.Path, "\"LoadBalancer\"") : field);
        world.Nodes[0].Ask(service with { Fields = [.. fields, .. more] }, _ => { });
        world.RunFor(3.Seconds());
    }

    static ObjectField Field(string path, string json) => new(path, Encoding.UTF8.GetBytes(json));

    static List<HealthProblem> Problems(SimNode node) => node.Machine!.CheckHealth(node.Now);
}
