using Docker.DotNet.Models;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Tests.Engines;
using Gossip.Tests.Runtimes;

namespace Gossip.Runtimes.Docker.Tests;

/// <summary>The machine's Docker, with the image store that is its default.</summary>
[SystemTest]
public sealed class DockerContractTests(DockerFixture fixture) : DockerContract(fixture), IClassFixture<DockerFixture>;

/// <summary>A current Docker with containerd's image store, which is the default from Docker 29 on.</summary>
[SystemTest]
public sealed class ContainerdStoreContractTests(ContainerdStoreFixture fixture)
    : DockerContract(fixture), IClassFixture<ContainerdStoreFixture>;

public abstract class DockerContract(EngineFixture fixture) : EngineHostContract(fixture)
{
    DockerEngine Docker => (DockerEngine)Engine;

    /// <summary>Debian 12's Docker gives a privileged container every capability, and fails where root lacks one.</summary>
    protected override bool RunsPrivileged => Docker.HasCdi;

    [Fact]
    public async Task The_disk_that_has_the_images_is_watched()
    {
        // The fixture gives Docker's directory and containerd's a file system each.
        var isInContainerd = (await Engine.Client.System.GetSystemInfoAsync()).Driver == "overlayfs";
        var directory = $"{Engine.Folder}/{(isInContainerd ? "containerd" : "data")}";
        using var engine = new Engine(Engine.Endpoint);
        var disks = new EngineDisks(new DockerRuntimeOptions(Folder, NodeId.Of("node-1"), Engine.Endpoint, "127.0.0.1"), Folder, engine);
        await disks.LocateAsync(default);
        await ((DockerPodRuntime)Runtime).CollectImagesAsync();
        var before = new DriveInfo(directory);
        var (size, used) = (before.TotalSize, before.TotalSize - before.TotalFreeSpace);

        await Fixture.Machine.RunAsync($"mount -o remount,size={used + (used / 20)} {directory}");
        try
        {
            Assert.True(disks.MeasureImages().IsLow);
            Assert.True(disks.AreLayersLow);
            Assert.False(disks.MeasurePods().IsLow);
            var disk = (await Runtime.MeasureAsync(countsProcesses: false, default))!.Disk;
            Assert.True(disk.IsLow);
            Assert.StartsWith(directory, disk.Path);
        }
        finally
        {
            await Fixture.Machine.RunAsync($"mount -o remount,size={size} {directory}");
        }
    }

    [Fact]
    public async Task A_singleton_dies_with_its_lease_while_the_engine_is_down()
    {
        var launch = await RunSingletonAsync("main");
        var process = $"/proc/{(await Engine.Client.Containers.InspectContainerAsync(await IdAsync(launch, "main"))).State!.Pid}";
        await Docker.KillEngineAsync();
        try
        {
            await Reports.Await<RuntimeLost>();
            Assert.True(Directory.Exists(process));
            Runtime.Lease(launch.Pod, () => TimeSpan.Zero);
            using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
            while (Directory.Exists(process)) await Task.Delay(50, timeout.Token);
        }
        finally
        {
            await Docker.StartEngineAsync();
        }
        await Reports.Await<RuntimeReturned>();
    }

    [Fact]
    public async Task An_engine_that_is_killed_and_returns_finds_its_pods_adopted_and_not_restarted()
    {
        var launch = await RunUntilReadyAsync(Behaviour.RunsUntilAsked);
        var started = await Reports.Await<ContainerStarted>();
        var id = await IdAsync(launch, "main");
        await Docker.KillEngineAsync();
        Assert.Equal(RuntimeNames.Docker, (await Reports.Await<RuntimeLost>()).Runtime);
        await Docker.StartEngineAsync();

        var survivor = Assert.Single((await Reports.Await<RuntimeReturned>()).Pods);
        Assert.Equal((launch.Pod, (await Reports.Await<PodPrepared>()).Ip), (survivor.Launch.Pod, survivor.Ip));
        Assert.Equal([new SurvivingContainer("main", 0, started.At, null)], survivor.Containers);
        Assert.Equal(id, await IdAsync(launch, "main"));
        Assert.Empty(Reports.All.OfType<ContainerExited>());
        await Runtime.StopAsync(launch.Pod, Long, default);
        await Reports.Await<ContainerExited>();
    }

    [Fact]
    public async Task What_ended_while_the_engine_was_away_is_part_of_its_return()
    {
        var launch = await RunUntilReadyAsync(Behaviour.IgnoresBeingAsked);
        var pid = (await Engine.Client.Containers.InspectContainerAsync(await IdAsync(launch, "main"))).State!.Pid;
        await Docker.KillEngineAsync();
        await Reports.Await<RuntimeLost>();
        using (var process = System.Diagnostics.Process.GetProcessById((int)pid)) process.Kill();
        await Docker.StartEngineAsync();

        var container = Assert.Single(Assert.Single((await Reports.Await<RuntimeReturned>()).Pods).Containers);
        Assert.Equal((0, 137), (container.Attempt, container.ExitCode));
    }

    [Fact]
    public async Task A_stop_that_the_engine_cannot_hear_has_no_answer_and_its_pod_is_a_survivor_to_be_stopped_again()
    {
        var launch = await RunUntilReadyAsync(Behaviour.RunsUntilAsked);
        await Docker.KillEngineAsync();
        await Reports.Await<RuntimeLost>();
        await Runtime.StopAsync(launch.Pod, TimeSpan.Zero, default);
        Assert.Empty(Reports.All.OfType<PodStopped>());
        await Docker.StartEngineAsync();
        Assert.Equal(launch.Pod, Assert.Single((await Reports.Await<RuntimeReturned>()).Pods).Launch.Pod);
        await Runtime.StopAsync(launch.Pod, TimeSpan.Zero, default);

        Assert.Single(Reports.All.OfType<PodStopped>());
        Assert.Empty(await ListAsync(launch));
    }

    [Fact]
    public async Task A_running_pod_on_a_bridge_of_an_earlier_release_is_reached_from_another_machine()
    {
        var (launch, ip) = await RunInRangeAsync();
        var (bridge, pause) = (PodBridge.Of(Ipv4Range.TryParse(launch.Range)!.Value, EngineName), await IdAsync(launch, ""));
        using var engine = new Engine(Engine.Endpoint);
        await bridge.DetachAsync(engine, pause, default);
        await bridge.RemoveAsync(engine);
        await Engine.Client.Networks.CreateNetworkAsync(bridge.Recipe()); // without a gateway mode
        await bridge.AttachAsync(engine, pause, new EndpointSettings { IPAMConfig = new() { IPv4Address = ip } }, default);
        await RestartRuntimeAsync();

        Assert.Equal("hello\n", await Fixture.Peer.GetAsync($"http://{ip}:8080/page"));
        Assert.Equal((ip, pause), (Assert.Single(Survivors).Ip, await IdAsync(launch, "")));
        Assert.Empty(Reports.All);
    }
}
