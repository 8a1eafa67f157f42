using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;
using Gossip.Core.Tests.Tables;
using Gossip.Core.View;

namespace Gossip.Core.Tests.Scheduling;

/// <summary>A deployment whose pods are a gang, auctioned by the test's node; the test responds for all five nodes.</summary>
public class GangAuctionTests
{
    static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    static string Template(string gang) =>
        TestCluster.Template.Replace(
            "\"labels\"", $"\"annotations\":{{\"gossip.dev/gang\":\"{gang}\"}},\"labels\"", StringComparison.Ordinal);

    static TestNode Of(int replicas, string gang) => new TestNode(replicas: replicas, template: Template(gang)).Start();

    /// <summary>Every invited node of the next round bids, with room for so many pods. Returns the awards.</summary>
    static (NodeId To, AwardRequest Message)[] Round(TestNode node, int room = 10)
    {
        node.Respond(node.NextRequests(2 * Second), LotBid.Of(500), room);
        return node.Take<AwardRequest>();
    }

    /// <summary>A gang of three that has started.</summary>
    static (TestNode Node, Uid[] Placements) Started()
    {
        var node = Of(3, "train/3");
        var asked = node.Requests();
        Uid[] placements =
        [
            .. node.Pods.Select((pod, i) =>
                node.Admit(node.Others[i], 1, ready: true, pod: pod, status: status => status with { StartedAt = new WallTime(5) })),
        ];
        node.Respond(asked, TestRounds.Full);
        return (node, placements);
    }

    static string Pending(TestNode node, int pod) =>
        new ViewBuilder(node.Slots, node.Budgets, node).Build(node.Now).Pods.Single(view => view.Id == node.Pods[pod]).PendingBecause;

    [Fact]
    public void What_cannot_all_be_had_is_not_awarded_and_the_pods_say_how_many_fit()
    {
        var node = Of(8, "train/8");
        Assert.Empty(Round(node, room: 1));
        for (var pod = 0; pod < 8; pod++)
            Assert.Equal(
                "gang train needs 8 together, 5 fit; for the next pod, 0/5 nodes fit: all 10 pod slots are in use (5)", Pending(node, pod));

        Assert.Equal(8, Round(node, room: 2).Runs().Length);
    }

    [Fact]
    public void Pods_beyond_the_minimum_are_awarded_as_far_as_they_fit() => Assert.Equal(5, Round(Of(7, "train/3"), room: 1).Runs().Length);

    [Fact]
    public void A_gang_of_which_too_few_pods_exist_is_not_auctioned_and_says_so()
    {
        var node = Of(2, "train/3");
        node.Pass(30 * Second);
        Assert.Empty(node.Said);
        Assert.Equal("gang train needs 3 together, 2 exist", Pending(node, 0));
        node.Create(TestCluster.Deployment("more"), ("spec.replicas", "1"), ("spec.template", Template("train/3")));
        Assert.Equal(3, Round(node).Runs().Length);
    }

    [Fact]
    public void A_gang_with_two_minimums_is_not_auctioned_and_says_so()
    {
        var node = new TestNode(replicas: 2, template: Template("train/2"));
        node.Create(TestCluster.Deployment("more"), ("spec.replicas", "1"), ("spec.template", Template("train/3")));
        node.Start().Pass(5 * Second);
        Assert.Empty(node.Said);
        Assert.Equal("gang train has two minimums, 2 and 3", Pending(node, 0));
    }

    [Fact]
    public void What_one_node_declines_is_auctioned_again_while_the_others_wait()
    {
        var node = Of(3, "train/3");
        var awards = Round(node);
        foreach (var award in awards) node.Respond(award, award.To == awards[0].To ? Rejection.DoesNotFit : Rejection.None);
        Assert.Equal(awards[..1].Runs(), Round(node).Runs());
    }

    [Fact]
    public void A_member_that_is_lost_later_is_auctioned_on_its_own()
    {
        var (node, placements) = Started();
        node.Remove(placements[0]);
        Assert.Equal([new PodRun(node.Pods[0], new Epoch(2))], Round(node).Runs());
    }

    [Fact]
    public void A_gang_does_not_stand_by_members_whose_nodes_are_dead_though_their_grace_runs()
    {
        var (node, placements) = Started();
        node.Die(node.Others[1]);
        node.Die(node.Others[2]);
        node.Remove(placements[0]);
        node.Pass(node.Timings.LossGrace - Second / 10);
        Assert.Empty(node.Said);
        Assert.Equal(3, Round(node).Runs().Length);
    }

    [Fact]
    public void A_member_that_is_auctioned_on_its_own_waits_for_the_others_when_they_are_lost_meanwhile()
    {
        var (node, placements) = Started();
        node.Remove(placements[0]);
        var asked = node.Requests();
        node.Remove(placements[1]);
        node.Remove(placements[2]);
        node.Respond(asked, LotBid.Of(500));
        Assert.Empty(node.Take<AwardRequest>());
        Assert.Equal(3, Round(node).Runs().Length);
    }

    [Fact]
    public void Of_two_gangs_that_do_not_fit_together_one_gets_all_its_pods_and_the_other_none()
    {
        var node = new TestNode(replicas: 3, template: Template("train/3"));
        node.Create(TestCluster.Deployment("more"), ("spec.replicas", "3"), ("spec.template", Template("more/3")));
        var runs = Round(node.Start(), room: 1).Runs();
        Assert.Equal(3, Assert.Single(runs.CountBy(run => run.Pod.Workload)).Value);
    }
}
