using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Gossip.Testing.Tests.Instances;

public sealed class InstanceHealthTests
{
    [Theory]
    [InlineData("undeclared", "no host has declared", "AddInstances")]
    [InlineData("too large", "no host takes an instance of camera", "cpu")]
    [InlineData("hangs", "does not become ready", "SetReady")]
    [InlineData("throws", "WorkFailing: instance camera-k", "secret")]
    public async Task One_that_cannot_run_is_reported_until_it_is_stopped(string cause, string problem, string reason)
    {
        await using var app = new Cameras
        {
            Declares = _ => cause != "undeclared",
            Options = options => options.Requests(cpu: cause == "too large" ? "2" : "1").WaitForReady = true,
            SetUp = _ => cause == "throws" ? throw new IOException("secret") : new TaskCompletionSource().Task,
        };
        await app.LaunchAsync(hosts: 1);
        await app.StartAsync("k");
        for (var i = 0; i < 16; i++) await app.AdvanceAsync(5); // A long step would skip the protocol's time.
        var health = await CheckAsync(app);
        Assert.Contains("InstancesWaiting", health.Description);
        Assert.Contains(problem, health.Description);
        Assert.DoesNotContain("secret", health.Description);
        Assert.Contains(reason, (await app.FindAsync("k"))!.Reason);

        await app.StopAsync("k");
        await app.AdvanceAsync(6);
        Assert.Equal(HealthStatus.Healthy, (await CheckAsync(app)).Status);
    }

    [Theory, InlineData(1), InlineData(3)]
    public async Task One_leaves_a_host_that_keeps_restarting_if_another_can_run_it(int declaringHosts)
    {
        await using var app = new Cameras { Declares = host => host.Index < declaringHosts };
        await app.LaunchAsync();
        await app.StartAsync("k");
        await app.UntilRunningAsync(1);
        var bad = app.Runners.Single();
        await app.AdvanceAsync(5);

        for (var restarts = 0; restarts < 3; restarts++)
        {
            Assert.Equal(bad.Name, (await app.FindAsync("k"))!.Host);
            await bad.KillAsync();
            await bad.RestartAsync();
            await app.AdvanceAsync(4);
        }
        await app.UntilRunningAsync(1);

        Assert.Equal(declaringHosts == 1, app.Runners.Single() == bad);
    }

    [Fact]
    public async Task One_without_its_lock_says_so()
    {
        await using var app = new Cameras { Options = options => options.Exclusive = true, Declares = host => host.Index == 0 };
        var cluster = await app.LaunchAsync();
        await app.StartAsync("k");
        await app.UntilRunningAsync(1);
        await cluster.PartitionAsync(app.AnyHost);
        await app.AdvanceAsync(40);
        Assert.Contains("waits for its lock", (await app.FindAsync("k"))!.Reason);
    }

    [Fact]
    public async Task A_host_reports_100_slow_starts_at_a_time()
    {
        await using var app = new Cameras { Options = one => one.WaitForReady = true, SetUp = _ => new TaskCompletionSource().Task };
        var cluster = await app.LaunchAsync(hosts: 1);
        var instances = app.AnyHost.Get<IGossipInstances>();
        await cluster.RunAsync(Task.WhenAll(Enumerable.Range(0, 110).Select(i => instances.StartAsync("camera", $"{i}", new Camera("a")))));
        foreach (var reported in (int[])[100, 110])
        {
            await app.AdvanceAsync(8);
            Assert.Equal(reported, (await app.ListAsync()).Count(one => $"{one.Reason}".Contains("SetReady", StringComparison.Ordinal)));
        }
    }

    static async Task<HealthReportEntry> CheckAsync(Cameras app) =>
        (await app.Cluster.RunAsync(app.AnyHost.Get<HealthCheckService>().CheckHealthAsync())).Entries["gossip"];
}
