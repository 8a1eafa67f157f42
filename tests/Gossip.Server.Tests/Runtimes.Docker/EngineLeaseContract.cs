using Gossip.Core.Ports;

namespace Gossip.Runtimes.Docker.Tests;

/// <summary>Nothing of a singleton outlives its lease.</summary>
public abstract class EngineLeaseContract(EngineFixture fixture) : EngineImagesContract(fixture)
{
    const string Stubborn = "trap '' TERM; echo ready; sleep 1000";

    [Fact]
    public async Task A_singleton_dies_with_its_lease_while_the_node_is_away_and_other_pods_run_on()
    {
        var other = await RunAsync(Shell("main", Stubborn));
        var launch = await RunSingletonAsync("main", "second");
        await RestartRuntimeAsync();
        Assert.Equal([null, null], ExitCodes(launch));
        string[] ids = [await IdAsync(launch, "main"), await IdAsync(launch, "second")];

        await Runtime.DisposeAsync();
        Runtime.Lease(launch.Pod, () => TimeSpan.FromMilliseconds(300));
        foreach (var id in ids) await Engine.Client.Containers.WaitContainerAsync(id).WaitAsync(TimeSpan.FromMinutes(1));

        await RestartRuntimeAsync();
        Assert.Equal([137, 137], ExitCodes(launch));
        Assert.Equal([null], ExitCodes(other));
    }

    [Fact]
    public async Task A_singleton_without_a_watchdog_gets_one_that_cuts_its_grace_period_short()
    {
        var launch = await RunSingletonAsync("main");
        await Engine.Client.Containers.RemoveContainerAsync(await IdAsync(launch, ContainerLabels.Watchdog), new() { Force = true });
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        while ((await ListAsync(launch)).Count(ContainerLabels.IsRunning) < 3) await Task.Delay(200, timeout.Token);

        var stop = Runtime.StopAsync(launch.Pod, TimeSpan.FromHours(1), timeout.Token);
        Runtime.Lease(launch.Pod, () => TimeSpan.FromMilliseconds(300));
        await stop;

        Assert.Equal(137, (await Reports.Await<ContainerExited>()).ExitCode);
        Assert.Empty(await ListAsync(launch));
    }

    [Fact]
    public async Task A_singleton_starts_only_once_it_has_a_lease_and_its_watchdog_ends_with_it()
    {
        var launch = await PrepareSingletonAsync("main");
        await Runtime.StartContainerAsync(launch.Pod, ContainerStart.Bare("main", 0), default);
        Assert.Contains("lease has ended", (await Reports.Await<ContainerNotStarted>()).Message, StringComparison.Ordinal);
        Assert.Single(await ListAsync(launch));

        Runtime.Lease(launch.Pod, () => TimeSpan.FromHours(1));
        await StartAsync(launch);
        await UntilReadyAsync(launch.Pod, "main");
        await Runtime.StopContainerAsync(launch.Pod, "main", 0, TimeSpan.Zero, default);
        await Runtime.RestAsync(launch.Pod, default);
        Assert.Equal(2, (await ListAsync(launch)).Count);
    }

    private protected async Task<PodLaunch> RunSingletonAsync(params string[] containers)
    {
        var launch = await PrepareSingletonAsync(containers);
        Runtime.Lease(launch.Pod, () => TimeSpan.FromHours(1));
        await Task.WhenAll(containers.Select(name => Runtime.StartContainerAsync(launch.Pod, ContainerStart.Bare(name, 0), default)));
        Assert.Empty(Reports.All.OfType<ContainerNotStarted>());
        foreach (var name in containers) await UntilReadyAsync(launch.Pod, name);
        return launch;
    }

    async Task<PodLaunch> PrepareSingletonAsync(params string[] containers)
    {
        var launch = Launch([.. containers.Select(name => Shell(name, Stubborn))]);
        launch = launch with { Template = launch.Template with { IsSingleton = true } };
        await PrepareAsync(launch);
        return launch;
    }

    IEnumerable<int?> ExitCodes(PodLaunch launch) =>
        Survivors.Single(pod => pod.Launch.Pod == launch.Pod).Containers.Select(container => container.ExitCode);
}
