using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Simulation.Checkers;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>However nodes start, they end up with the same ranges, and each with a part of its own.</summary>
public sealed class ClusterRangesTests
{
    World world = null!;

    [Theory, InlineData(1UL), InlineData(2UL)]
    public void The_founder_decides_even_if_others_started_before_it(ulong seed)
    {
        Create(seed, (index, config) => index == 0 ? config with { Ranges = Proposal(0) } : config);
        foreach (var node in world.Nodes[1..]) node.Start();
        world.RunFor(10.Seconds());
        Assert.Equal(ClusterRanges.Default, world.Nodes[1].Machine!.Ranges.Cluster);

        world.Nodes[0].Start();
        world.RunFor(15.Seconds());

        Assert.Equal(Proposal(0).Ranges, Agreed());
    }

    [Theory, InlineData(1UL), InlineData(2UL)]
    public void Nodes_that_found_together_agree_whatever_each_proposes(ulong seed)
    {
        Create(seed, (index, config) => config with { Ranges = Proposal(index), Seeds = [.. world.Nodes.Select(node => node.Address)] });
        world.Cut(0..1);
        foreach (var node in world.Nodes) node.Start();
        world.RunFor(10.Seconds());
        world.Network.Heal();
        world.RunFor(15.Seconds());

        Assert.Contains(Agreed(), Enumerable.Range(0, 3).Select(index => Proposal(index).Ranges));
    }

    [Fact]
    public void A_founder_that_lost_its_disk_adopts_the_ranges_again()
    {
        Create(1, (index, config) => index == 0 ? config with { Ranges = Proposal(0) } : config);
        foreach (var node in world.Nodes) node.Start();
        world.RunFor(10.Seconds());

        var founder = world.Nodes[0];
        founder.LosePower();
        founder.LoseDisk();
        founder.Config = founder.Config with { Ranges = Proposal(1) };
        founder.Start();
        world.RunFor(15.Seconds());

        Assert.Equal(Proposal(0).Ranges, Agreed());
    }

    [Theory, InlineData(1UL, 0), InlineData(2UL, 40)]
    public void A_running_node_whose_address_changes_is_a_member_again(ulong seed, int secondsWithoutAddress)
    {
        var cluster = Cluster.Of(4).Seed(seed).Pods(8).Ranges().ExpectRest();
        var moved = cluster.World.Nodes[3];
        var address = cluster.World.Network.Move(moved.Index, cluster.World.RandomStream.For("move"));
        cluster.Partition(3..4).For(secondsWithoutAddress.Seconds()).Heal();

        moved.MoveTo(address);

        cluster.For(5.Seconds());
        Assert.All(cluster.World.Nodes, node =>
            Assert.True(node.Machine!.Members.Find(moved.Id) is { State: MemberState.Alive } member && member.Address == address));
        cluster.ExpectRest();
        Assert.Equal(1, moved.Life);
    }

    [Fact]
    public void A_returning_node_that_gets_no_range_ends_the_pods_in_its_old_one()
    {
        ClusterRanges forTwo = new(Ipv4Range.TryParse("10.200.0.0/22")!.Value, Ipv4Range.TryParse("10.210.0.0/24")!.Value);
        Create(1, (_, config) => config with { Ranges = new RangeProposal(forTwo, IsExplicit: true) });
        var (first, returning, newcomer) = (world.Nodes[0], world.Nodes[1], world.Nodes[2]);
        first.Start();
        returning.Start();
        world.RunFor(20.Seconds());
        var template = """{"spec":{"runtimeClassName":"process","containers":[{"name":"main","image":"i"}]}}"""u8.ToArray();
        first.Ask(new CreateObject(Workloads.NameOf("DaemonSet/d"), "apps/v1", [new("spec.template", template)]), _ => { });
        world.RunFor(5.Seconds());
        var address = Ipv4.TryParse(Assert.Single(returning.Runtime.Pods.Values).Ip)!.Value;
        returning.Kill();
        world.RunFor(20.Seconds());
        first.Ask(new DeleteObject(NodeBook.NameOf("n01"), null), _ => { });
        newcomer.Start();
        world.RunFor(20.Seconds());

        returning.Start();
        world.RunFor(20.Seconds());

        Assert.True(newcomer.Machine!.Ranges.Own?.Contains(address));
        Assert.Single(newcomer.Runtime.Pods);
        Assert.Empty(returning.Runtime.Pods);
        Assert.Empty(world.Violations);
    }

    static RangeProposal Proposal(int index) =>
        new(new(Ipv4Range.TryParse($"10.20{index}.0.0/16")!.Value, Ipv4Range.TryParse($"10.21{index}.0.0/24")!.Value), IsExplicit: true);

    void Create(ulong seed, Func<int, NodeConfig, NodeConfig> configure)
    {
        var faults = WorldFaults.None with { Seeds = 1, KeepsVoters = true, HasRanges = true };
        world = new World(3, seed, NodeTimings.Lan, index => Manifests.Node(index, 4), () => $"seed {seed}", faults);
        world.Check(CheckerSet.For(world));
        foreach (var node in world.Nodes) node.Config = configure(node.Index, node.Config);
    }

    ClusterRanges Agreed()
    {
        Assert.Empty(world.Violations);
        var ranges = Assert.Single(world.Nodes.Select(node => node.Machine!.Ranges.Cluster).Distinct());
        RangeBook[] books = [.. world.Nodes.Where(node => node.Config.Network is not null).Select(node => node.Machine!.Ranges)];
        Assert.All(books, book => Assert.True(book.Own is { } own && ranges.Pods.Contains(own.First)));
        Assert.Distinct(books.Select(book => book.Own));
        return ranges;
    }
}
