using Gossip.Core.Membership;

namespace Gossip.Simulation.Tests;

/// <summary>A restart is not a new cluster, and a stop on purpose is no loss.</summary>
public sealed class RestartTests
{
    static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    /// <summary>The local profile's loss grace is over long before a process is back.</summary>
    [Theory]
    [InlineData(1UL)]
    [InlineData(2UL)]
    [InlineData(3UL)]
    public void Nothing_is_replaced_while_a_process_that_was_stopped_is_away(ulong seed)
    {
        Cluster.Of(3).Seed(seed).Pods(6).With(NodeTimings.Local).ExpectOneOwnerPerPod()
            .Stop(1).WatchCopies(5 * Second, out var whileAway)
            .Restart(1).WatchCopies(10 * Second, out var after)
            .ExpectOneOwnerPerPod();
        Assert.Equal(1, whileAway);
        Assert.Equal(1, after);
    }

    [Fact]
    public void What_a_process_left_running_is_replaced_when_it_does_not_come_back()
    {
        Cluster.Of(3).Seed(4).Pods(6).With(NodeTimings.Local).ExpectOneOwnerPerPod()
            .Stop(1).For(NodeTimings.Local.AwayGrace).WatchCopies(10 * Second, out var most);
        Assert.Equal(2, most);
    }

    /// <summary>All joined through the first, which never comes back after a power cut: the others know each other all the same.</summary>
    [Theory]
    [InlineData(1UL)]
    [InlineData(2UL)]
    public void A_cluster_whose_only_seed_is_gone_finds_together_after_a_power_cut(ulong seed)
    {
        var cluster = Cluster.Of(3).Seed(seed).Pods(6).OneSeed().ExpectOneOwnerPerPod();
        for (var node = 0; node < 3; node++) cluster.LoseMachine(node);
        cluster.Restart(1).For(20 * Second).Restart(2).WatchCopies(30 * Second, out var most)
            .ExpectAllMembersAgree().ExpectOneOwnerPerPod();
        Assert.Equal(1, most);
    }

    [Fact]
    public void The_only_seed_itself_is_found_by_the_others_when_it_comes_back_without_its_disk() =>
        Cluster.Of(5).Seed(3).Pods(5).OneSeed().ExpectOneOwnerPerPod()
            .LoseMachineAndDisk(0).Restart(0).ExpectAllMembersAgree();

    [Fact]
    public void A_node_that_had_company_and_reaches_nobody_takes_it_for_lost_when_the_grace_of_a_partition_is_over()
    {
        var cluster = Cluster.Of(3).Seed(5).Pods(6).ExpectOneOwnerPerPod();
        for (var node = 0; node < 3; node++) cluster.LoseMachine(node);
        cluster.Restart(1).For(NodeTimings.Lan.PartitionGrace - 10 * Second);
        var own = cluster.RunningNow.Count();
        cluster.For(20 * Second);
        Assert.True(cluster.RunningNow.Count() > own, $"{own} of its own, and {cluster.RunningNow.Count()} when the others are lost");
    }

    [Fact]
    public void A_node_without_its_disk_gets_everything_from_peers_that_send_unreadable_rows_too()
    {
        var cluster = Cluster.Of(3).Pods(6).ExpectRest().Poison(0).Poison(1).LoseMachineAndDisk(2).For(20 * Second).Restart(2).ExpectRest();
        Assert.True(cluster.Sometimes("a session with an unreadable row is complete") > 0);
    }
}
