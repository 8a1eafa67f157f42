using System.Collections.Concurrent;
using Gossip.Node;
using Microsoft.Extensions.Hosting;

namespace Gossip.Testing.Tests;

public class FaultTests
{
    readonly ConcurrentQueue<string> cancelled = [];

    Task<TestCluster> StartAsync(int copies) => Clusters.StartAsync(gossip => gossip.AddWorkload("mailer", copies, (context, stop) =>
    {
        stop.Register(() => cancelled.Enqueue(context.Node));
        return Clusters.Idle(stop);
    }));

    [Fact]
    public async Task A_started_cluster_has_formed_and_spread_its_replicas()
    {
        await using var cluster = await StartAsync(copies: 3);

        Assert.Equal(cluster.Hosts, cluster.HostsRunning("mailer"));
        Assert.Equal([0, 1, 2], cluster.Hosts.SelectMany(host => host.IndexesOf("mailer")).Order());
        Assert.Equal(new TestClusterOptions().StartTime.AddSeconds(30), cluster.Now);
        Assert.Equal(3, (await cluster["host-1"].Get<IGossip>().LookAsync()).Members.Length);
    }

    [Fact]
    public async Task A_killed_host_runs_no_cleanup_and_its_replica_moves()
    {
        var cluster = await StartAsync(copies: 1);
        var first = Assert.Single(cluster.HostsRunning("mailer"));

        await first.KillAsync();
        Assert.Empty(cluster.HostsRunning("mailer"));
        await cluster.AdvanceUntilAsync(() => cluster.HostsRunning("mailer").Count == 1, TimeSpan.FromSeconds(15));

        Assert.Empty(cancelled);
        Assert.Throws<InvalidOperationException>(() => first.Services);
        await cluster.DisposeAsync();
        Assert.Contains(first.Name, cancelled);
    }

    [Fact]
    public async Task A_stopped_host_hands_its_replica_over()
    {
        await using var cluster = await StartAsync(copies: 1);
        var first = Assert.Single(cluster.HostsRunning("mailer"));

        await first.StopAsync();

        Assert.Equal([first.Name], cancelled);
        Assert.Equal(TestHostState.Stopped, first.State);
        Assert.NotEqual(first, Assert.Single(cluster.HostsRunning("mailer")));
    }

    [Fact]
    public async Task A_paused_host_keeps_its_replica_beside_the_replacement_until_it_resumes()
    {
        await using var cluster = await StartAsync(copies: 1);
        var first = Assert.Single(cluster.HostsRunning("mailer"));

        await first.PauseAsync();
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(2, cluster.HostsRunning("mailer").Count);

        await first.ResumeAsync();
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        Assert.Single(cluster.HostsRunning("mailer"));
    }

    [Fact]
    [SystemTest]
    public async Task Each_side_of_a_partition_keeps_the_count_until_it_heals()
    {
        await using var cluster = await StartAsync(copies: 3);

        await cluster.PartitionAsync(cluster.Hosts[0]);
        await cluster.AdvanceAsync(TimeSpan.FromHours(1));
        Assert.Equal(3, cluster.Hosts[0].Running.Count);
        Assert.Equal(6, cluster.HostsRunning("mailer").Count);

        await cluster.HealAsync();
        await cluster.AdvanceAsync(TimeSpan.FromHours(1));
        Assert.Equal(cluster.Hosts, cluster.HostsRunning("mailer"));
    }

    [Fact]
    public async Task An_added_host_and_a_restarted_first_host_join_the_others()
    {
        await using var cluster = await StartAsync(copies: 4);

        await cluster.Hosts[0].KillAsync();
        await cluster.AddHostAsync();
        await cluster.Hosts[0].RestartAsync();

        await cluster.AdvanceUntilAsync(() => cluster.HostsRunning("mailer").SequenceEqual(cluster.Hosts));
    }

    [Theory]
    [InlineData("data", false, false, 5)]
    [InlineData("data", false, true, 1)]
    [InlineData(null, false, false, 5)]
    [InlineData(null, true, false, 1)]
    public async Task A_restart_keeps_data_that_is_not_temporary(string? directory, bool isTemporary, bool loseDisk, int replicas)
    {
        await using var cluster = await Clusters.StartAsync(
            gossip =>
            {
                gossip.AddWorkload("mailer", 1, Clusters.Idle);
                gossip.DataFolder = directory;
                gossip.TemporaryData = isTemporary;
            },
            hosts: 1);
        var host = cluster.Hosts[0];
        await host.Get<IGossip>().ScaleAsync("mailer", 5);

        await host.KillAsync();
        await host.RestartAsync(loseDisk);
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(replicas, host.Running.Count);
        Assert.False(Directory.Exists("data"));
    }

    [Fact]
    public async Task An_app_that_stops_itself_counts_as_stopped()
    {
        await using var cluster = await StartAsync(copies: 1);

        cluster.Hosts[1].Get<IHostApplicationLifetime>().StopApplication();

        await cluster.AdvanceUntilAsync(() => cluster.Hosts[1].State == TestHostState.Stopped);
    }

    [Fact]
    public async Task Mistakes_are_reported_with_their_cause()
    {
        var noNode = await Assert.ThrowsAsync<InvalidOperationException>(() => TestCluster.StartAsync(2, (_, _) => { }));
        Assert.Contains("AddGossip", noNode.Message, StringComparison.Ordinal);
        var invalid = await Assert.ThrowsAnyAsync<Exception>(() => Clusters.StartAsync(gossip => gossip.ExpectedHosts = -1));
        Assert.Contains("ExpectedHosts", invalid.Message, StringComparison.Ordinal);

        await using var cluster = await StartAsync(copies: 3);
        await Assert.ThrowsAsync<InvalidOperationException>(cluster.Hosts[0].ResumeAsync);
        var timeout = await Assert.ThrowsAsync<TimeoutException>(() => cluster.AdvanceUntilAsync(() => cancelled.Count > 0));
        Assert.Contains("cancelled.Count > 0", timeout.Message, StringComparison.Ordinal);
        Assert.Contains("host-2 (Running) runs: mailer x1", timeout.Message, StringComparison.Ordinal);
    }
}
