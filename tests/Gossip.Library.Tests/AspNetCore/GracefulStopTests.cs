using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.AspNetCore.Tests;

/// <summary>A stopping host waits for a forwarded request's work as Kestrel does for a direct one's.</summary>
[SystemTest]
public sealed class GracefulStopTests
{
    readonly TaskCompletionSource working = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly TaskCompletionSource release = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Theory, InlineData("on-completed"), InlineData("after-complete"), InlineData("aborted")]
    public async Task Work_ends_before_the_hosted_services_stop(string route)
    {
        await using var pair = CreatePair();
        await BeginWorkAsync(pair, route);
        var stopping = pair.Owner.StopAsync();
        var service = pair.Owner.Services.GetRequiredService<Service>();

        await Task.WhenAny(service.Stopped.Task, Task.Delay(TimeSpan.FromSeconds(2)));
        Assert.False(service.Stopped.Task.IsCompleted);
        release.SetResult();
        await stopping.WaitAsync(WebCluster.Timeout);
        Assert.DoesNotContain(pair.Cluster.Warnings, line => line.Contains("still running"));
    }

    [Fact]
    public async Task Work_that_outlasts_the_shutdown_timeout_is_logged()
    {
        await using var pair = CreatePair();
        await BeginWorkAsync(pair, "on-completed");
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(0.5));
        await pair.Owner.StopAsync(timeout.Token).WaitAsync(WebCluster.Timeout);
        Assert.Contains(pair.Cluster.Warnings, line => line.StartsWith("owner: this host stops although 1 forwarded"));
        release.SetResult();
    }

    static HostPair CreatePair() => new()
    {
        Build = builder => builder.Services.AddSingleton<Service>().AddHostedService(services => services.GetRequiredService<Service>())
            .Configure<HostOptions>(host => host.ShutdownTimeout = WebCluster.Timeout),
    };

    async Task BeginWorkAsync(HostPair pair, string route)
    {
        await pair.StartAsync(room =>
        {
            room.MapPost("/on-completed", (HttpResponse response) => response.OnCompleted(WorkAsync));
            room.MapPost("/after-complete", async http =>
            {
                await http.Response.CompleteAsync();
                await WorkAsync();
            });
            room.MapPost("/aborted", WorkAsync);
        });
        await using var client = await pair.PostAsync($"/a/{route}", "Content-Length: 0", "");
        await working.Task.WaitAsync(WebCluster.Timeout);
    }

    Task WorkAsync()
    {
        working.SetResult();
        return release.Task;
    }

    sealed class Service : IHostedService
    {
        public TaskCompletionSource Stopped { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task StartAsync(CancellationToken cancel) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancel) => Task.FromResult(Stopped.TrySetResult());
    }
}
