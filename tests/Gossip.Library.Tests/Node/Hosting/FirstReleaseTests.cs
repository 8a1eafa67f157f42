using System.Net;
using Gossip.Node.Sealing;
using Gossip.Node.Transport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Node.Tests.Hosting;

/// <summary>Code that was written for commit ee97c85 compiles and runs.</summary>
public sealed class FirstReleaseTests
{
    [Fact]
    public async Task The_embedding_example_of_its_readme_runs_three_mailers()
    {
        var key = Keyring.Generate().Reveal();
        using var started = new SemaphoreSlim(0);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        await using var cluster = new NodeCluster();
        await cluster.StartAsync("seed", options => options.Keyring = Keyring.Parse(key));

        builder.Services.AddGossip(options =>
        {
            options.Keyring = Keyring.Parse(key);
            options.Seeds.Add(cluster.Seed!);
            options.AddWorkload("mailer", copies: 3, async cancel => await SendMailAsync(cancel));
        });

        builder.Services.Configure<GossipOptions>(options => (options.BindAddress, options.Port) = ("127.0.0.1", 0));
        builder.Services.Configure<GossipOptions>(options => options.TemporaryData = true);
        using var host = builder.Build();
        await host.StartAsync();
        for (var replica = 0; replica < 3; replica++) Assert.True(await started.WaitAsync(TimeSpan.FromMinutes(1)));
        Assert.Equal(IPAddress.Loopback, host.Services.GetRequiredService<GossipNode>().Address.ToEndPoint().Address);
        await host.StopAsync();

        Task SendMailAsync(CancellationToken cancel)
        {
            started.Release();
            return Task.Delay(Timeout.Infinite, cancel);
        }
    }

    [Fact]
    public async Task A_method_group_that_fits_both_overloads_gets_the_context()
    {
        var mailer = new Mailer();
        await using var cluster = new NodeCluster();
        await cluster.StartAsync("a", options => options.AddWorkload("mailer", 1, mailer.RunAsync));

        Assert.Equal("mailer", await mailer.Workload.Task.WaitAsync(TimeSpan.FromMinutes(1)));
    }

    [Fact]
    public void Runtime_options_need_no_package_while_they_are_off()
    {
        var options = new GossipOptions { Keyring = Keyring.Generate(), RunProcesses = false, Docker = null, Podman = null };

        Assert.True(new GossipOptionsCheck().Validate(null, options).Succeeded);
    }

    [Fact]
    public void A_runtime_option_without_its_package_names_the_package()
    {
        var engine = new Uri("unix:///nowhere.sock");
        var options = new GossipOptions { Keyring = Keyring.Generate(), RunProcesses = true, Docker = engine, Podman = engine };

        Assert.Collection(
            new GossipOptionsCheck().Validate(null, options).Failures!,
            error => Assert.StartsWith("RunProcesses: needs the package Gossip.Runtimes.Processes.", error),
            error => Assert.StartsWith("Docker: needs the package Gossip.Runtimes.Docker.", error),
            error => Assert.StartsWith("Podman: needs the package Gossip.Runtimes.Docker.", error));
    }

    sealed class Mailer
    {
        public TaskCompletionSource<string?> Workload { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task RunAsync(CancellationToken stop) => RunAsync(null, stop);

        public Task RunAsync(WorkloadContext? context, CancellationToken stop)
        {
            Workload.TrySetResult(context?.Workload);
            return Task.Delay(Timeout.Infinite, stop);
        }
    }
}
