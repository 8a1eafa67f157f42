using System.Collections.Concurrent;

namespace Gossip.Testing.Tests;

public class LockTests
{
    static readonly TimeSpan Failover = TimeSpan.FromSeconds(20);

    static IGossipLocks Locks(TestCluster cluster, int host) => cluster.Hosts[host].Get<IGossipLocks>();

    [Fact]
    public async Task A_lock_is_renewed_and_a_timeout_names_its_holder()
    {
        await using var cluster = await Clusters.StartAsync(_ => { });
        var held = await cluster.RunAsync(Locks(cluster, 0).AcquireAsync("invoice"));

        var error = await Assert.ThrowsAsync<TimeoutException>(
            () => cluster.RunAsync(Locks(cluster, 1).AcquireAsync("invoice", TimeSpan.FromSeconds(40)), TimeSpan.FromMinutes(1)));

        Assert.Contains($"held on {cluster.Hosts[0].Name}", error.Message);
        Assert.False(held.Lost.IsCancellationRequested);
        await cluster.RunAsync(held.DisposeAsync().AsTask());
        Assert.Null(await cluster.RunAsync(Locks(cluster, 2).HolderOfAsync("invoice")));
        Assert.NotNull(await cluster.RunAsync(Locks(cluster, 2).TryAcquireAsync("invoice")));
    }

    [Fact]
    public async Task A_holder_that_is_cut_off_loses_the_lock_before_another_gets_it()
    {
        await using var cluster = await Clusters.StartAsync(_ => { });
        var first = await cluster.RunAsync(Locks(cluster, 0).AcquireAsync("invoice"));
        var second = Locks(cluster, 1).AcquireAsync("invoice");

        await cluster.PartitionAsync(cluster.Hosts[0]);
        await cluster.AdvanceUntilAsync(() => first.Lost.IsCancellationRequested, Failover);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(4));
        Assert.False(second.IsCompleted);

        Assert.True((await cluster.RunAsync(second, Failover)).FencingToken > first.FencingToken);
        var error = await Assert.ThrowsAsync<TimeoutException>(
            () => cluster.RunAsync(Locks(cluster, 0).TryAcquireAsync("other"), Failover));
        Assert.Contains("no majority", error.Message);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Tokens_grow_when_all_hosts_restart_even_without_their_data(bool loseDisk)
    {
        await using var cluster = await Clusters.StartAsync(gossip => gossip.DataFolder = "data");
        var before = await cluster.RunAsync(Locks(cluster, 0).AcquireAsync("invoice"));

        foreach (var host in cluster.Hosts) await host.KillAsync();
        foreach (var host in cluster.Hosts) await host.RestartAsync(loseDisk);

        var after = await cluster.RunAsync(Locks(cluster, 1).AcquireAsync("invoice"), TimeSpan.FromMinutes(1));
        Assert.True(after.FencingToken > before.FencingToken);
    }

    [Fact]
    public async Task A_cancelled_wait_leaves_the_lock_to_the_next()
    {
        await using var cluster = await Clusters.StartAsync(_ => { });
        var held = await cluster.RunAsync(Locks(cluster, 0).AcquireAsync("invoice"));
        using var cancel = new CancellationTokenSource();
        var cancelled = Locks(cluster, 1).AcquireAsync("invoice", cancel.Token);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        var next = Locks(cluster, 2).AcquireAsync("invoice");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));

        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cluster.RunAsync(cancelled));
        await cluster.RunAsync(held.DisposeAsync().AsTask());

        Assert.Equal("invoice", (await cluster.RunAsync(next, TimeSpan.FromMilliseconds(300))).Name);
    }

    [Fact]
    public async Task A_leader_that_lost_its_lock_is_elected_again()
    {
        await using var cluster = await Clusters.StartAsync(_ => { });
        var terms = new ConcurrentQueue<long>();
        var leading = Locks(cluster, 0).RunAsLeaderAsync("leader", (held, stop) =>
        {
            terms.Enqueue(held.FencingToken);
            return terms.Count == 1 ? Clusters.Idle(stop) : Task.CompletedTask;
        });
        await cluster.AdvanceUntilAsync(() => terms.Count == 1, Failover);
        Assert.Equal(cluster.Hosts[0].Name, await cluster.RunAsync(Locks(cluster, 1).HolderOfAsync("leader")));

        await cluster.PartitionAsync(cluster.Hosts[0]);
        await cluster.AdvanceAsync(Failover);
        await cluster.HealAsync();
        await cluster.RunAsync(leading, TimeSpan.FromMinutes(1));

        Assert.True(terms.ToArray() is [var first, var second] && first < second);
    }

    [Fact]
    public async Task A_singleton_moves_at_once_on_a_stop_and_after_its_lease_on_a_crash()
    {
        var tokens = new ConcurrentQueue<long>();
        await using var cluster = await Clusters.StartAsync(gossip => gossip.AddSingleton("outbox", (context, stop) =>
        {
            tokens.Enqueue(context.FencingToken);
            return Clusters.Idle(stop);
        }), hosts: 5);
        var first = Assert.Single(cluster.HostsRunning("outbox"));
        Assert.Equal(first.Name, await cluster.RunAsync(Locks(cluster, 1).HostOfSingletonAsync("outbox")));

        await first.StopAsync();
        await Assert.Single(cluster.HostsRunning("outbox")).KillAsync();
        await cluster.AdvanceUntilAsync(() => cluster.HostsRunning("outbox").Count == 1, TimeSpan.FromSeconds(16));

        Assert.True(tokens.ToArray() is [var one, var two, var three] && one < two && two < three);
    }

    [Fact]
    public async Task A_singleton_keeps_running_while_all_other_hosts_are_replaced()
    {
        var starts = 0;
        await using var cluster = await Clusters.StartAsync(gossip => gossip.AddSingleton("outbox", (_, stop) =>
        {
            Interlocked.Increment(ref starts);
            return Clusters.Idle(stop);
        }));

        foreach (var old in cluster.Hosts.Except(cluster.HostsRunning("outbox")).ToArray())
        {
            await cluster.AddHostAsync();
            await old.StopAsync();
        }
        await cluster.AdvanceAsync(Failover);

        Assert.Single(cluster.HostsRunning("outbox"));
        Assert.Equal(1, starts);
    }

    [Fact]
    public async Task A_singleton_that_throws_starts_again_with_a_growing_delay()
    {
        await using var cluster = await Clusters.StartAsync(gossip => gossip.AddSingleton<FailingOutbox>(), hosts: 1);
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.InRange(FailingOutbox.Disposed, 4, 8);
    }

    sealed class FailingOutbox : ISingleton, IDisposable
    {
        public static int Disposed { get; private set; }

        public Task RunAsync(SingletonContext context, CancellationToken stop) => throw new IOException(context.Name);

        public void Dispose() => Disposed++;
    }
}
