using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Upgrades;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Tests.Identity;

namespace Gossip.Simulation.Tests.Membership;

/// <summary>Nodes that only report another release. <c>TooOldPeerTests</c> has real ones.</summary>
public sealed class JoinCheckTests
{
    const string Old = "0.5.0", Problem = "PeerTooOld";

    [Fact]
    public void A_newcomer_that_is_too_old_is_never_listed_and_joins_once_it_is_upgraded()
    {
        var site = new Site(3, isOneCluster: false).Start(..2).Configure(2.., Running(Old)).Start(2..).Run(60);

        Assert.All(site.World.Nodes[..2], node => Assert.Null(ViewOf(node, site[2])));
        Assert.Contains("node n02 runs Gossip 0.5.0", ReasonOn(site[0]));
        Assert.Contains("upgrade every node to 0.6.0 first", ReasonOn(site[0]));

        site.Unplug(2..).Configure(2.., Running(JoinCheck.OldestPeer)).Start(2..);

        Assert.All(site.World.Nodes, node => Assert.Equal(3, node.Machine!.LiveMembers));
        Assert.DoesNotContain(Problem, site.Problems(0));
    }

    [Fact]
    public void A_member_that_returns_on_an_old_release_stays_dead()
    {
        var site = new Site(3, isOneCluster: false).Start(..);

        site.Unplug(2..).Configure(2.., Running(Old)).Start(2..).Run(120);

        Assert.All(site.World.Nodes[..2], node => Assert.Equal(MemberState.Dead, ViewOf(node, site[2])!.State));
        Assert.Contains(Problem, site.Problems(0));
    }

    [Fact]
    public void The_report_ends_when_the_old_node_is_gone()
    {
        var site = new Site(2, isOneCluster: false).Start(..1).Configure(1.., Running(Old)).Start(1..);
        Assert.Contains(Problem, site.Problems(0));

        site.Unplug(1..).Run(200);

        Assert.DoesNotContain(Problem, site.Problems(0));
    }

    [Theory]
    [InlineData(MemberState.Alive, "node ghost runs Gossip 0.5.0")]
    [InlineData(MemberState.Away, "kubectl delete node ghost")]
    [InlineData(MemberState.Dead, "kubectl delete node ghost")]
    [InlineData(MemberState.Left, null)]
    internal void A_peer_that_lists_an_old_node_is_joined_only_once_that_node_has_left(MemberState state, string? reason)
    {
        var site = new Site(2, isOneCluster: false).Configure(..1, Running(JoinCheck.OldestPeer)).Configure(..1, Listing(state));

        site.Start(..1, seconds: 0.1).Start(1.., seconds: state == MemberState.Alive ? 4 : 120);

        Assert.Equal(reason is null, ViewOf(site[1], site[0]) is not null);
        if (reason is not null) Assert.Contains(reason, ReasonOn(site[1]));
    }

    [Fact]
    public void A_node_that_has_rejected_its_cluster_founds_no_voters_of_its_own()
    {
        var site = new Site(2, isOneCluster: false).Configure(..1, Running(JoinCheck.OldestPeer)).Configure(..1, Listing(MemberState.Dead));

        site.Configure(1.., config => config with { SeedHints = config.Seeds }).Start(..1).Start(1..).Run(60);

        Assert.Null(site[1].Machine!.Voters.List);
    }

    static Func<NodeConfig, NodeConfig> Running(string release) => config => config with { Release = release };

    /// <summary>Today's code lists an old node only if it is given one at its start.</summary>
    static Func<NodeConfig, NodeConfig> Listing(MemberState state) => config =>
    {
        var card = new NodeCard("ghost", config.Card.Address with { Port = 9 }, Labels.Empty, [], Resources.Zero, [], "");
        return config with { Acquainted = [new Member(card, new Incarnation(1, 0), state, default, Capacity.Unknown) { Release = Old }] };
    };

    static Member? ViewOf(SimNode observer, SimNode other) => observer.Machine!.Members.Find(other.Id);

    static string ReasonOn(SimNode node) => Assert.Single(node.Machine!.CheckHealth(node.Now), problem => problem.Type == Problem).Message;
}
