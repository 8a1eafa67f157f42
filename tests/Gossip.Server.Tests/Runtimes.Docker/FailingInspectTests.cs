using Gossip.Core.Ports;

namespace Gossip.Runtimes.Docker.Tests;

/// <summary>An engine that cannot inspect a container must not keep it from starting, stopping or being adopted.</summary>
public sealed class FailingInspectTests
{
    const string Inspect = "GET /containers/main1/json";
    static readonly TimeSpan Bound = TimeSpan.FromSeconds(20);

    [Theory]
    [InlineData(500, true)]
    [InlineData(503, true)]
    [InlineData(503, false)]
    public async Task A_container_is_started_adopted_and_stopped_with_its_exit_code(int status, bool restartsNode)
    {
        await using var fake = new FakeEngine { Override = (route, _) => route == Inspect ? FakeEngine.Json(status, "broken") : null };
        await fake.StartAsync();
        var pod = await fake.RunAsync();
        await fake.Reports.Await<ContainerStarted>();
        if (restartsNode) Assert.Null(Assert.Single(Assert.Single(await fake.StartAsync()).Containers).ExitCode);
        await fake.Runtime.StopAsync(pod, TimeSpan.FromHours(1), default).WaitAsync(Bound);

        Assert.Equal(143, Assert.Single(fake.Reports.All.OfType<ContainerExited>()).ExitCode);
        Assert.Single(fake.Reports.All.OfType<PodStopped>());
        Assert.Equal(0, fake.ContainerCount);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_container_whose_end_cannot_be_read_is_removed(bool hangs)
    {
        await using var fake = new FakeEngine();
        await fake.StartAsync();
        var pod = await fake.RunAsync();
        fake.Override = (route, request) => route == Inspect || request.Target.Contains("\"id\"", StringComparison.Ordinal)
            ? hangs ? new TaskCompletionSource<StubResponse>().Task : FakeEngine.Json(503, "broken")
            : null;
        await fake.Runtime.StopContainerAsync(pod, "main", 0, TimeSpan.Zero, default).WaitAsync(Bound);

        Assert.Equal(137, Assert.Single(fake.Reports.All.OfType<ContainerExited>()).ExitCode);
        Assert.Equal(1, fake.ContainerCount); // the pause container
    }

    [Fact]
    public async Task A_container_that_cannot_be_signalled_is_removed()
    {
        await using var fake = new FakeEngine();
        await fake.StartAsync();
        var pod = await fake.RunAsync();
        fake.Override = (route, _) => route == "POST /containers/main1/kill" ? FakeEngine.Json(500, "broken") : null;
        await fake.Runtime.StopAsync(pod, TimeSpan.FromHours(1), default).WaitAsync(Bound);

        Assert.Equal(137, Assert.Single(fake.Reports.All.OfType<ContainerExited>()).ExitCode);
        Assert.Equal(0, fake.ContainerCount);
    }

    [Fact]
    public async Task A_rejected_start_is_reported_even_if_it_cannot_be_inspected()
    {
        await using var fake = new FakeEngine
        {
            Override = (route, _) => route is Inspect or "POST /containers/main1/start" ? FakeEngine.Json(400, "no such program") : null,
        };
        await fake.StartAsync();
        var pod = await fake.RunAsync();
        await fake.Runtime.StopAsync(pod, TimeSpan.FromHours(1), default).WaitAsync(Bound);

        Assert.Equal("StartError", Assert.Single(fake.Reports.All.OfType<ContainerExited>()).Reason);
        Assert.Equal(0, fake.ContainerCount);
    }

    [Fact]
    public async Task A_cancelled_start_does_not_block_the_stop()
    {
        using var cancel = new CancellationTokenSource();
        await using var fake = new FakeEngine();
        await fake.StartAsync();
        var pod = await fake.PrepareAsync();
        fake.Override = (route, _) =>
        {
            if (route != Inspect) return null;
            cancel.Cancel();
            return new TaskCompletionSource<StubResponse>().Task;
        };
        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => fake.Runtime.StartContainerAsync(pod, ContainerStart.Bare("main", 0), cancel.Token));
        await fake.Runtime.StopAsync(pod, TimeSpan.FromHours(1), default).WaitAsync(Bound);

        Assert.Equal(0, fake.ContainerCount);
    }
}
