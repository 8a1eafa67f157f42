using System.Threading.Channels;
using Gossip.Node.Sealing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Node.Tests.Hosting;

/// <summary>A host without a <see cref="GossipOptions.DataFolder"/> keeps what it accepts, or does not accept it.</summary>
public sealed class DefaultFolderTests : IAsyncDisposable
{
    static readonly QueueName<string> Mail = new("mail");
    static readonly LastingStorage Container = new(null, "it runs in a container");

    readonly LocalApps apps = new();

    public ValueTask DisposeAsync() => apps.DisposeAsync();

    [Fact]
    public async Task Jobs_outlast_a_restart_also_when_the_key_is_rotated()
    {
        var next = Keyring.Generate().Reveal();
        var first = await apps.StartAsync();
        await EnqueueAsync(first, "kept");
        await first.StopAsync();

        var rotating = await apps.StartAsync(options => options.Keyring = Keyring.Parse($"{next},{apps.Key}"));
        await rotating.StopAsync();
        var rotated = await apps.StartAsync(options => options.Keyring = Keyring.Parse(next));

        Assert.NotNull(await FindAsync(rotated, "kept"));
        Assert.Single(Directory.GetDirectories(apps.Storage));
    }

    [Fact]
    public async Task A_host_that_was_stopped_grants_locks_again_without_waiting_for_a_lease_term()
    {
        foreach (var _ in Enumerable.Range(0, 2))
        {
            var host = await apps.StartAsync(options => options.Timings = options.Timings with { LeaseTerm = TimeSpan.FromHours(1) });
            await (await host.Services.GetRequiredService<IGossipLocks>().AcquireAsync("order", TestTimeout.Hang)).DisposeAsync();
            await host.StopAsync();
        }

        Assert.Single(Directory.GetDirectories(apps.Storage));
    }

    [Theory, InlineData("key"), InlineData("cluster")]
    public async Task Another_cluster_neither_sees_nor_removes_the_data(string differs)
    {
        var first = await apps.StartAsync();
        await EnqueueAsync(first, "kept");
        await first.StopAsync();

        var other = await apps.StartAsync(options =>
        {
            if (differs == "key") options.Keyring = Keyring.Parse(Keyring.Generate().Reveal());
            else options.Cluster = "other";
        });
        Assert.Null(await FindAsync(other, "kept"));
        Assert.Equal(differs == "key", apps.Log.Lines.Any(line => line.Text.Contains("was written with another key")));
        await other.StopAsync();

        Assert.NotNull(await FindAsync(await apps.StartAsync(), "kept"));
    }

    [Fact]
    public async Task A_host_takes_over_the_directory_of_one_that_does_not_return()
    {
        var starts = Channel.CreateUnbounded<int>();
        Action<GossipOptions> Named(string name) => options =>
        {
            options.Name = name;
            options.AddSingleton("counter", async (context, stop) =>
            {
                var count = await context.State.GetAsync<int>("starts", stop) + 1;
                await context.State.SetAsync("starts", count, stop);
                starts.Writer.TryWrite(count);
                await Task.Delay(Timeout.Infinite, stop);
            });
        };
        var first = await apps.StartAsync(Named("first"));
        await EnqueueAsync(first, "kept");
        Assert.Equal(1, await starts.Reader.ReadAsync().AsTask().WaitAsync(TestTimeout.Hang));
        await first.StopAsync();

        var second = await apps.StartAsync(Named("second"));

        Assert.Equal(2, await starts.Reader.ReadAsync().AsTask().WaitAsync(TestTimeout.Hang));
        await apps.Log.AwaitAsync(line => line.Text.Contains("it is deleted", StringComparison.Ordinal));
        Assert.NotNull(await FindAsync(second, "kept"));
        Assert.Equal([LocalApps.NodeOf(second).DataFolder], Directory.GetDirectories(apps.Storage));
    }

    [Fact]
    public async Task A_host_without_a_name_returns_to_its_directory_after_one_with_a_name_has_run()
    {
        var first = await apps.StartAsync();
        var own = LocalApps.NodeOf(first).DataFolder;
        var other = await apps.StartAsync(options => options.Name = "other");
        await first.StopAsync();
        using (DefaultFolder.TryClaim(own)) await other.StopAsync();

        Assert.Equal(own, LocalApps.NodeOf(await apps.StartAsync()).DataFolder);
    }

    [Fact]
    public async Task A_host_that_gets_a_DataFolder_keeps_its_jobs()
    {
        var first = await apps.StartAsync();
        await EnqueueAsync(first, "kept");
        await first.StopAsync();

        var second = await apps.StartAsync(options => options.DataFolder = Path.Combine(apps.Storage, "chosen"));
        await apps.Log.AwaitAsync(line => line.Text.Contains("it is deleted", StringComparison.Ordinal));

        Assert.NotNull(await FindAsync(second, "kept"));
    }

    [Fact]
    public async Task The_directory_of_a_separate_cluster_with_the_same_key_stays()
    {
        Action<GossipOptions> Named(string name) => options =>
        {
            options.Name = name;
            options.Port = 0;
        };
        var (production, staging) = (await apps.StartAsync(Named("production")), await apps.StartAsync(Named("staging")));
        foreach (var host in (IHost[])[production, staging])
            await NodeCluster.UntilAsync(LocalApps.NodeOf(host), view => view.Voters is not null);
        await Task.WhenAll(production.StopAsync(), staging.StopAsync());

        await apps.StartAsync(Named("staging"));

        await apps.Log.AwaitAsync(line => line.Text.Contains("belongs to another cluster", StringComparison.Ordinal));
        Assert.Equal(2, Directory.GetDirectories(apps.Storage).Length);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Temporary_data_and_a_key_that_ends_with_the_process_leave_nothing(bool isSaid)
    {
        var host = await apps.StartAsync(options =>
        {
            options.TemporaryData = isSaid;
            if (!isSaid) options.Keyring = Keyring.Generate();
        });
        await EnqueueAsync(host, "passing");

        Assert.Empty(Directory.GetDirectories(apps.Storage));
    }

    [Fact]
    public async Task Where_nothing_lasts_a_host_with_a_queue_does_not_start()
    {
        var error = await Assert.ThrowsAsync<GossipStartException>(() => apps.StartAsync(options =>
        {
            options.Storage = Container;
            options.AddQueue(Mail, (_, _, _) => Task.CompletedTask);
        }));

        Assert.Matches("^DataFolder: .*'mail', because it runs in a container.*TemporaryData", error.Message);
    }

    [Fact]
    public async Task Where_nothing_lasts_a_singleton_runs_but_no_job_or_state_is_accepted()
    {
        var written = new TaskCompletionSource<Exception?>();
        var host = await apps.StartAsync(options =>
        {
            options.Storage = Container;
            options.AddSingleton("leader", async (context, stop) =>
            {
                written.TrySetResult(await Record.ExceptionAsync(() => context.State.SetAsync("count", 1, stop)));
                await Task.Delay(Timeout.Infinite, stop);
            });
        });
        var jobs = host.Services.GetRequiredService<IGossipJobs>();

        Exception?[] errors =
        [
            await Record.ExceptionAsync(() => EnqueueAsync(host, "lost")),
            await Record.ExceptionAsync(() => jobs.ScheduleAsync("nightly", "0 3 * * *", Mail, "report")),
            await Record.ExceptionAsync(() => host.Services.GetRequiredService<IGossipInstances>().StartAsync("room", "a", 1)),
            await written.Task.WaitAsync(TestTimeout.Hang),
        ];

        Assert.All(errors, error => Assert.Contains("TemporaryData", Assert.IsType<InvalidOperationException>(error).Message));
    }

    [Theory]
    [InlineData("DOTNET_RUNNING_IN_CONTAINER", "in a container")]
    [InlineData("KUBERNETES_SERVICE_HOST", "in a pod")]
    [InlineData("WEBSITE_INSTANCE_ID", "on App Service")]
    [InlineData("FLY_MACHINE_ID", "on Fly.io")]
    public void Nothing_lasts_on_a_platform_that_replaces_its_files_except_in_development(string variable, string place)
    {
        string? Read(string name) => name == variable ? "true" : null;

        Assert.Contains(place, LastingStorage.Find(isDevelopment: false, Read).Obstacle);
        if (OperatingSystem.IsWindows()) return; // The variable is systemd's, and a colon separates its paths.
        var found = LastingStorage.Find(isDevelopment: true, name => name == "STATE_DIRECTORY" ? $"{apps.Storage}:/other" : Read(name));
        Assert.Equal(Path.Combine(apps.Storage, "gossip-hosts"), found.Path);
    }

    [Fact]
    public async Task Nothing_lasts_in_memory_or_where_the_user_cannot_write()
    {
        TestSystem.RequireLinux("it uses /dev/shm");
        var memory = Directory.CreateDirectory($"/dev/shm/gossip-{Guid.NewGuid():N}");
        var file = Path.Combine(apps.Storage, "file");
        await File.WriteAllTextAsync(file, "");
        static LastingStorage At(string path) => LastingStorage.Find(isDevelopment: false, name => name == "STATE_DIRECTORY" ? path : null);

        var inMemory = At(memory.FullName);
        memory.Delete(recursive: true);

        Assert.EndsWith("is in memory", inMemory.Obstacle);
        Assert.StartsWith("it cannot write to", At(file).Obstacle);
    }

    static async Task EnqueueAsync(IHost host, string id) => await host.Services.GetRequiredService<IGossipQueues>()
        .EnqueueAsync(Mail, id, new EnqueueOptions { Id = id, Delay = TimeSpan.FromHours(1) });

    static Task<JobInfo?> FindAsync(IHost host, string id) => host.Services.GetRequiredService<IGossipJobs>().FindAsync(Mail.Name, id);
}
