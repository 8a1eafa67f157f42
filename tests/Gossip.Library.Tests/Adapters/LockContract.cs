using Gossip.Adapters.Tests.Support;
using Medallion.Threading;
using Medallion.Threading.Postgres;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Adapters.Tests;

public abstract class LockContract(Nodes nodes) : Apps(nodes), IAsyncLifetime
{
    public abstract ValueTask InitializeAsync();

    protected abstract Task CutOffFirstHostAsync();

    protected IDistributedLock Lock(int host, string name = "invoice") => Get<IDistributedLockProvider>(host).CreateLock(name);

    [Fact]
    public async Task A_lock_has_one_holder_and_passes_to_a_waiter()
    {
        var first = await RunAsync(Lock(0).AcquireAsync());
        var waiter = Lock(1).TryAcquireAsync(TimeSpan.FromMinutes(1));

        Assert.Null(await RunAsync(Lock(0).TryAcquireAsync()));
        Assert.Null(await RunAsync(Lock(2).TryAcquireAsync(TimeSpan.FromMilliseconds(50))));
        await Assert.ThrowsAsync<TimeoutException>(() => RunAsync(Lock(2).AcquireAsync(TimeSpan.Zero)));
        Assert.False(waiter.IsCompleted);

        await RunAsync(first.DisposeAsync().AsTask());
        var second = await RunAsync(waiter);
        Assert.NotNull(second);
        await RunAsync(first.DisposeAsync().AsTask());
        Assert.Null(await RunAsync(Lock(2).TryAcquireAsync()));
        Assert.Throws<ObjectDisposedException>(() => first.HandleLostToken);
        await RunAsync(second.DisposeAsync().AsTask());
    }

    [Fact]
    public async Task Any_name_is_a_lock_of_its_own_and_the_shortest_timeout_gets_it()
    {
        string[] names = ["", " ", "a", "A", "a/b\0", "größe 😀", "\ud800", new('x', 1024), new('x', 5000), new('x', 5001)];
        List<IDistributedSynchronizationHandle> held = [];

        foreach (var name in names)
        {
            held.Add(await RunAsync(Lock(0, name).AcquireAsync(TimeSpan.FromTicks(1))));
            Assert.Null(await RunAsync(Lock(1, name).TryAcquireAsync()));
        }

        foreach (var handle in held) await RunAsync(handle.DisposeAsync().AsTask());
        Assert.Throws<ArgumentNullException>(() => Lock(0, null!));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(async () => await Lock(0).AcquireAsync(TimeSpan.FromSeconds(-2)));
    }

    [Fact]
    public async Task A_cancelled_wait_does_not_take_the_lock()
    {
        var first = await RunAsync(Lock(0).AcquireAsync());
        using var cancel = new CancellationTokenSource();
        var waiter = Lock(1).AcquireAsync(cancellationToken: cancel.Token);
        Assert.Null(await RunAsync(Lock(2).TryAcquireAsync(TimeSpan.FromMilliseconds(50))));

        await cancel.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => RunAsync(waiter));
        await RunAsync(first.DisposeAsync().AsTask());
        Assert.NotNull(await RunAsync(Lock(2).TryAcquireAsync(TimeSpan.FromSeconds(5))));
    }

    [Fact]
    public async Task Synchronous_calls_exclude_each_other()
    {
        IDistributedLock first = Lock(0), second = Lock(1);

        var calls = Task.Run(() =>
        {
            using (first.Acquire()) Assert.Null(second.TryAcquire());
            using var next = second.TryAcquire();
            return next is not null;
        });

        Assert.True(await RunBesideAsync(calls));
    }

    [Fact]
    public async Task A_holder_learns_that_it_has_lost_its_lock()
    {
        var held = await RunAsync(Lock(0).AcquireAsync());
        Assert.False(held.HandleLostToken.IsCancellationRequested);

        await CutOffFirstHostAsync();

        await UntilAsync(() => held.HandleLostToken.IsCancellationRequested);
        Assert.NotNull(await RunAsync(Lock(1).TryAcquireAsync(TimeSpan.FromMinutes(1))));
    }
}

public sealed class GossipLockTests() : LockContract(Nodes.InTestCluster)
{
    public override ValueTask InitializeAsync() => new(StartAsync(3, (_, services) => services.AddGossipDistributedLock()));

    protected override Task CutOffFirstHostAsync() => Cluster.PartitionAsync(Cluster.Hosts[0]);

    [Fact]
    public async Task Missing_voters_are_an_error_and_not_a_held_lock()
    {
        await CutOffFirstHostAsync();

        foreach (var timeout in new[] { TimeSpan.Zero, TimeSpan.FromMinutes(1) })
        {
            var error = await Assert.ThrowsAsync<TimeoutException>(() => RunAsync(Lock(0).TryAcquireAsync(timeout)));
            Assert.Contains("voter", error.Message);
        }
    }

    [Fact]
    public async Task It_is_the_same_lock_as_that_of_IGossipLocks()
    {
        await RunAsync(Lock(0).AcquireAsync());

        Assert.Null(await RunAsync(Get<IGossipLocks>(1).TryAcquireAsync("invoice")));
    }
}

[SystemTest]
public sealed class PostgresLockTests(Servers servers) : LockContract(Nodes.None)
{
    string database = "";

    public override async ValueTask InitializeAsync()
    {
        database = await servers.NewPostgresAsync();
        await StartAsync(3, (host, services) => services.AddSingleton<IDistributedLockProvider>(
            new PostgresDistributedSynchronizationProvider($"{database};Application Name=host-{host}")));
    }

    protected override Task CutOffFirstHostAsync() => Servers.ExecuteAsync(
        database, "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'host-0'");
}
