using System.Net;
using System.Net.Sockets;
using Docker.DotNet.Models;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Runtimes.Pods;
using Gossip.Runtimes.Volumes;
using Gossip.Tests.Engines;
using Gossip.Tests.Runtimes;
using ContainerSpec = Gossip.Core.Templates.ContainerSpec;

namespace Gossip.Runtimes.Docker.Tests;

/// <summary>The rest of the engine contract: the machine's addresses, cores, registries and disk.</summary>
public abstract class EngineHostContract(EngineFixture fixture) : EngineLeaseContract(fixture)
{
    private protected ContainerSpec Server => Shell("main", "echo hello > /tmp/page; exec httpd -f -p 8080 -h /tmp");

    [Fact]
    public async Task The_check_names_the_engine_and_finds_it_usable()
    {
        var report = await EngineCheck.RunAsync(Engine.Endpoint, default);

        Assert.Equal(EngineName, report.Name, ignoreCase: true);
        Assert.Matches(@"^\d+\.\d+", report.Version);
        Assert.DoesNotContain(report.Problems, problem => problem.IsFatal);
    }

    [Fact]
    public async Task A_host_port_with_a_hostIP_is_published_only_there()
    {
        await RunAsync(Server with
        {
            Ports =
            [
                new ContainerPort("", 8080, 8091, PortProtocol.Tcp) { HostIp = "127.0.0.1" },
                new ContainerPort("", 8080, 8092, PortProtocol.Tcp) { HostIp = EngineFixture.Address },
            ],
        });

        Assert.Equal("hello\n", await Fixture.Machine.GetAsync("http://127.0.0.1:8091/page"));
        Assert.Equal("hello\n", await Fixture.Peer.GetAsync($"http://{EngineFixture.Address}:8092/page"));
        using var socket = Fixture.Peer.OpenSocket();
        var refused = await Assert.ThrowsAsync<SocketException>(() => socket.ConnectAsync(IPAddress.Parse(EngineFixture.Address), 8091));
        Assert.Equal(SocketError.ConnectionRefused, refused.SocketErrorCode);
    }

    [Fact]
    public async Task Cpu_limits_above_the_core_count_and_below_the_smallest_quota_are_accepted()
    {
        var cores = Resources.Zero with { Cpu = new MilliCpu(4_096_000) };
        await RunAsync(
            Shell("large", "true") with { Limits = cores, Requests = cores },
            Shell("small", "true") with { Limits = Resources.Zero with { Cpu = new MilliCpu(9) } });

        Assert.Equal(["large", "small"], Reports.All.OfType<ContainerStarted>().Select(started => started.Container));
    }

    [Fact]
    public async Task A_pod_is_reached_from_another_machine_and_calls_it_with_its_own_address()
    {
        var (launch, ip) = await RunInRangeAsync();
        using var listener = Fixture.Peer.OpenSocket();
        listener.Bind(new IPEndPoint(IPAddress.Parse(EngineFixture.PeerPod), 8093));
        listener.Listen();

        Assert.Equal("hello\n", await Fixture.Peer.GetAsync($"http://{ip}:8080/page"));
        var call = RunInAsync(launch.Pod, "main", $"nc {EngineFixture.PeerPod} 8093");
        using (var caller = await listener.AcceptAsync().WaitAsync(TimeSpan.FromSeconds(30)))
            Assert.Equal(ip, ((IPEndPoint)caller.RemoteEndPoint!).Address.ToString());
        await call;
    }

    /// <summary>Without SELinux this shows only that the engine accepts the request and mounts as before.</summary>
    [Fact]
    public async Task Mounts_with_relabelling_are_accepted()
    {
        var spec = Shell("main", "echo kept > /data/file; touch /view/other || cat /view/file") with
        {
            Mounts = [new VolumeMount("data", "/data", "", false), new VolumeMount("data", "/view", "", true)],
        };
        var launch = Launch(spec);
        launch = launch with { Template = launch.Template with { Volumes = [new EmptyDirVolume("data", false, null)] } };
        await PrepareAsync(launch);
        var folder = PodFolder.Of(Folder, launch.Pod);
        var options = new DockerRuntimeOptions(Folder, NodeId.Of("node-1"), Engine.Endpoint, "") { Name = EngineName };
        var recipe = Recipe.Container(
            launch, spec, ContainerStart.Bare("main", 0), new ImageInspectResponse(),
            new PodVolumes(folder, launch.Template, PodPolicy.Default), [],
            await IdAsync(launch, ""), Path.GetFileName(folder.Path), new ContainerLabels(options.Node.ToString(), Folder), options,
            relabel: true);
        var id = (await Engine.Client.Containers.CreateContainerAsync(recipe)).ID;
        await Engine.Client.Containers.StartContainerAsync(id, new ContainerStartParameters());
        await Engine.Client.Containers.WaitContainerAsync(id);

        Assert.Equal(2, recipe.HostConfig!.Binds!.Count);
        Assert.Equal(["file"], Directory.GetFiles(folder.VolumePath("data")).Select(Path.GetFileName));
    }

    [Fact]
    public async Task A_private_image_is_pulled_with_the_secret_that_works_and_removed_when_unused_on_a_full_disk()
    {
        using var registry = new RegistryStub(Fixture.Machine, "user", "secret", await TestImage.ToolsTreeAsync());
        var image = $"{registry.Host}/private/tools:1";
        var launch = Launch(Shell("main", "echo pulled") with { Image = image });
        var wrong = new RegistryCredential(registry.Host, "user", "wrong") { Path = "private" };
        await PrepareAsync(launch);
        await Runtime.StartContainerAsync(launch.Pod, new ContainerStart("main", 0, [], [wrong]), default);
        Assert.Equal("ErrImagePull", (await Reports.Await<ContainerNotStarted>()).Reason);
        await Runtime.StartContainerAsync(launch.Pod, new ContainerStart("main", 0, [],
            [new RegistryCredential("registry.other.test", "no", "no"), wrong, new RegistryCredential(registry.Host, "user", "secret")]),
            default);
        await Reports.Await<ContainerExited>();
        Assert.Equal("pulled\n", await LogAsync(launch.Pod, "main"));
        Assert.Equal(["Pulling", "Pulled"], Reports.All.OfType<ContainerProgress>().Select(progress => progress.Reason).TakeLast(2));

        Disk = new DiskRoom(new Bytes(0), new Bytes(1L << 40));
        await ((DockerPodRuntime)Runtime).CollectImagesAsync();
        var before = await Runtime.ImagesAsync(default);
        Assert.Contains(before, one => one.Name == image);
        await Runtime.StopAsync(launch.Pod, TimeSpan.Zero, default);
        await RestartRuntimeAsync();
        await ((DockerPodRuntime)Runtime).CollectImagesAsync();

        Assert.Equal(
            before.Select(one => one.Name).Where(name => !name.StartsWith($"{registry.Host}/private/", StringComparison.Ordinal))
                .ToHashSet(),
            (await Runtime.ImagesAsync(default)).Select(one => one.Name).ToHashSet());
    }

    /// <summary>Runs a web server on the bridge of the node's range, with the rules that a node gives its machine.</summary>
    private protected async Task<(PodLaunch Launch, string Ip)> RunInRangeAsync()
    {
        var launch = Launch(Server) with { Range = EngineFixture.Range };
        launch = launch with { Template = launch.Template with { Sysctls = [new("net.ipv4.conf.eth0.log_martians", "1")] } };
        var ip = await PrepareAsync(launch);
        await StartAsync(launch);
        await Fixture.Machine.RunAsync($"""
            iptables -I FORWARD -d {EngineFixture.Range} -j ACCEPT
            nft -f - <<'END'
            {NodeRules}
            END
            """);
        return (launch, ip);
    }

    static string NodeRules => Gossip.Networking.Rules.FixedRules.Script(ClusterRanges.Legacy)
        + "add element ip gossip ranges { 100.64.0.0, 100.64.2.0 }";
}
