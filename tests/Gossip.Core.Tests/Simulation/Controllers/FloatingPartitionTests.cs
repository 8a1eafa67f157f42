using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Network;
using Gossip.Core.Pods;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>A firewall cuts nodes off from each other, while clients and ARP still reach all machines.</summary>
public sealed class FloatingPartitionTests
{
    static readonly Ipv4 Address = Ipv4.TryParse("192.0.2.50")!.Value;

    readonly Dictionary<SimNode, (ulong Takeover, TimeSpan TakenAt, TimeSpan AnnouncedAt)> held = [];
    readonly Dictionary<(SimNode To, SimNode From), AddressOverheard> unread = [];
    World world = null!;
    double arpLoss;

    public enum Cut { BothWays, Outgoing, Incoming }

    public static TheoryData<int, Cut, ulong> Cuts => new(
        from nodes in (int[])[2, 3, 5] from cut in Enum.GetValues<Cut>() from seed in (ulong[])[1, 2] select (nodes, cut, seed));

    SimNode[] Holders => [.. held.Keys.Where(node => node.HasPower)];
    SimNode Holder => Assert.Single(Holders);

    [SystemTest]
    [Theory, MemberData(nameof(Cuts))]
    public void A_holder_that_is_cut_off_from_the_only_pod_yields(int nodes, Cut cut, ulong seed)
    {
        Start(nodes, seed);
        var isolated = Holder;
        Serve(world.Nodes.First(node => node != isolated));

        Isolate(isolated, cut);
        Assert.NotSame(isolated, ExpectOneMove(12.Seconds()));
        world.Network.Heal();
        ExpectNoMove(20.Seconds());
    }

    [SystemTest]
    [Theory, MemberData(nameof(Cuts))]
    public void The_address_goes_to_a_cut_off_machine_that_has_the_only_pod(int nodes, Cut cut, ulong seed)
    {
        Start(nodes, seed);
        var isolated = world.Nodes.First(node => node != Holder);
        Serve(isolated);

        Isolate(isolated, cut);
        Assert.Same(isolated, ExpectOneMove(25.Seconds()));
        world.Network.Heal();
        ExpectNoMove(20.Seconds());
    }

    [Fact]
    public void A_cut_off_holder_with_the_only_pod_keeps_it_until_its_machine_dies()
    {
        Start(3, 3);
        var isolated = Holder;
        Serve(isolated);
        Isolate(isolated, Cut.BothWays);
        ExpectNoMove(60.Seconds());

        isolated.LosePower();
        Assert.True(Until(() => Holders.Length > 0, 4.Seconds()));
    }

    [Theory, InlineData(2, 1UL), InlineData(2, 2UL), InlineData(3, 3UL)]
    public void If_both_sides_can_serve_the_side_with_the_voters_has_it(int nodes, ulong seed)
    {
        Start(nodes, seed);
        Serve(null);
        var isolated = nodes == 2 ? world.Nodes.Single(node => !node.Machine!.Voters.List!.Has(node.Id)) : Holder;
        Isolate(isolated, Cut.BothWays);
        Assert.False(Until(() => Holders.Length == 0, 30.Seconds()));
        Assert.NotSame(isolated, Holder);
        ExpectNoMove(30.Seconds());
    }

    [Theory, InlineData(1UL), InlineData(2UL), InlineData(3UL)]
    public void A_pod_that_the_majority_replaces_does_not_draw_the_address_away(ulong seed)
    {
        Start(3, seed);
        Serve(null);
        var host = world.Nodes.Single(node => node.Runtime.Pods.Count > 0);
        if (Holder == host) Cordon(host);
        Isolate(host, Cut.BothWays);
        ExpectNoMove(60.Seconds());
    }

    [Fact]
    public void The_backend_of_an_Ingress_counts_for_the_first_address()
    {
        Start(3, 4);
        var isolated = world.Nodes.First(node => node != Holder);
        Serve(isolated, "ClusterIP");
        Ask(new CreateObject(new("Ingress", "default", "web"), "networking.k8s.io/v1",
            [Field("spec.rules", """[{"http":{"paths":[{"backend":{"service":{"name":"web","port":{"number":80}}}}]}}]""")]));

        Isolate(isolated, Cut.BothWays);
        Assert.Same(isolated, ExpectOneMove(25.Seconds()));
    }

    /// <summary>Both sides have taken it, and neither has the voters or a pod.</summary>
    [Theory, InlineData(1UL, 0), InlineData(2UL, 0), InlineData(3UL, 0.05), InlineData(4UL, 0.05)]
    public void Equal_holders_that_begin_to_hear_each_other_never_all_yield(ulong seed, double loss)
    {
        Start(3, seed);
        arpLoss = 1;
        foreach (var node in world.Nodes) Isolate(node, Cut.BothWays);
        world.RunFor(20.Seconds());
        Assert.Equal(3, Holders.Length);

        arpLoss = loss;
        Assert.False(Until(() => Holders.Length == 0, 10.Seconds()));
        ExpectNoMove(60.Seconds());
    }

    [Theory, InlineData(true), InlineData(false)]
    public void Only_a_cut_off_holder_yields_to_an_announcement_without_a_claim(bool isCutOff)
    {
        Start(3, 5);
        var holder = Holder;
        arpLoss = 1;
        if (isCutOff) Isolate(holder, Cut.BothWays);
        world.RunFor(15.Seconds());
        for (var i = 0; i < 4; i++)
        {
            holder.Report(new AddressOverheard(Address, new byte[18]));
            world.RunFor(1.Seconds());
            Assert.False(Until(() => Holders.Contains(holder) == isCutOff, 9.Seconds()));
        }
        Assert.True(Until(() => Holders.Contains(holder), 20.Seconds()));
    }

    [Fact]
    public void A_machine_that_shuts_down_passes_it_on_before_its_pods_have_stopped()
    {
        Start(3, 6);
        var holder = Holder;
        Serve(holder);
        holder.Runtime.Faults = holder.Runtime.Faults with { StopDelay = 20.Seconds() };
        holder.Ask(new AnnounceShutdown(), _ => { });
        Assert.NotSame(holder, ExpectOneMove(1.Seconds()));
    }

    void Start(int nodes, ulong seed)
    {
        var faults = WorldFaults.None with { Seeds = 1, KeepsVoters = true };
        world = new(nodes, seed, NodeTimings.Lan, at => Manifests.Node(at, 4), () => "", faults);
        var random = world.RandomStream.For("arp");
        foreach (var node in world.Nodes)
        {
            node.Signalled = (machine, hostEvent) => OnOrder(machine, hostEvent, random);
            node.Start();
        }
        world.RunFor(30.Seconds());
        Ask(new CreateObject(FloatingPool.Name, "gossip.dev/v1", FloatingPool.Fields([Address])));
    }

    /// <summary>The machine: it announces for 4 s after a takeover, while contested, and every 10 s. It reads ARP at each order.</summary>
    void OnOrder(SimNode node, HostEvent hostEvent, RandomStream random)
    {
        if (hostEvent is not HoldAddresses { Addresses: [var order] }) return;
        node.Report(new AddressesChecked([new AddressCheck(Address, "")]));
        foreach (var sender in world.Nodes)
            if (unread.Remove((node, sender), out var heard)) node.Report(heard);
        if (order.Takeover == 0)
        {
            held.Remove(node);
            return;
        }
        var (now, state) = (world.Elapsed, held.GetValueOrDefault(node));
        if (state.Takeover != order.Takeover) state = (order.Takeover, now, now);
        if (order.IsContested || now - state.TakenAt < 4.Seconds() || now - state.AnnouncedAt >= 10.Seconds())
        {
            state.AnnouncedAt = now;
            foreach (var other in world.Nodes.Where(other => other != node && !random.Chance(arpLoss)))
                unread[(other, node)] = new AddressOverheard(Address, order.Tag);
        }
        held[node] = state;
    }

    /// <param name="host">The only node that may run the Service's pod; null for any.</param>
    void Serve(SimNode? host, string type = "LoadBalancer")
    {
        var pinned = host is null ? "" : $"\"nodeName\":\"{host.Config.Card.Name}\",";
        Ask(new CreateObject(new("Deployment", "default", "web"), "apps/v1", [Field("spec.template", $$$"""
            {"metadata":{"labels":{"app":"web"}},
            "spec":{ {{{pinned}}} "runtimeClassName":"process","containers":[{"name":"main","image":"i"}]}}
            """)]));
        var service = Manifests.NodeService("web");
        var fields = service.Fields.Select(field => field.Path == "spec.type" ? Field(field.Path, $"\"{type}\"") : field);
        Ask(service with { Fields = [.. fields] });
        Assert.Single(world.Nodes[0].Machine!.View(world.Nodes[0].Now).EndpointIndex.Find(service.Name)!.Ready);
    }

    void Cordon(SimNode node) => Ask(new CreateObject(new("Node", "", node.Config.Card.Name), "v1", [Field("spec.unschedulable", "true")]));

    void Ask(Request request)
    {
        world.Nodes[0].Ask(request, reply => Assert.IsNotType<Refused>(reply));
        world.RunFor(6.Seconds());
    }

    void Isolate(SimNode node, Cut cut)
    {
        foreach (var other in world.Nodes.Where(other => other != node))
        {
            if (cut != Cut.Incoming) world.Network.Block(node.Index, other.Index, true);
            if (cut != Cut.Outgoing) world.Network.Block(other.Index, node.Index, true);
        }
    }

    /// <summary>The address has a holder throughout, and stays with the new one.</summary>
    SimNode ExpectOneMove(TimeSpan timeout)
    {
        var first = Holder;
        Assert.True(Until(() => !Holders.Contains(first), timeout));
        Assert.False(Until(() => Holders.Length == 0, 2.Seconds()));
        ExpectNoMove(60.Seconds());
        return Holder;
    }

    void ExpectNoMove(TimeSpan time)
    {
        var holder = Holder;
        Assert.False(Until(() => !Holders.SequenceEqual([holder]), time));
    }

    bool Until(Func<bool> condition, TimeSpan timeout) => world.RunUntil(condition, timeout, TimeSpan.FromMilliseconds(10));

    static ObjectField Field(string path, string json) => new(path, Encoding.UTF8.GetBytes(json));
}
