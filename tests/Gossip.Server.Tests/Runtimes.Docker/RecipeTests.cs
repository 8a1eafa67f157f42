using Docker.DotNet.Models;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Runtimes.Pods;
using Gossip.Runtimes.Volumes;
using ContainerSpec = Gossip.Core.Templates.ContainerSpec;

namespace Gossip.Runtimes.Docker.Tests;

/// <summary>What the engine is asked for; that it keeps it, the contract shows.</summary>
public sealed class RecipeTests
{
    static readonly DockerRuntimeOptions Options = new("/data", NodeId.Of("node-1"), new Uri("unix:///nobody"), "127.0.0.1");
    static readonly ContainerLabels ContainerLabels = new("n", "/data");

    [Fact]
    public void Memory_comes_without_swap_and_requests_as_shares()
    {
        var host = Of(Spec() with
        {
            Limits = Resources.Zero with { Cpu = new MilliCpu(1500), Memory = new Bytes(64 << 20) },
            Requests = Resources.Zero with { Cpu = new MilliCpu(500) },
        }).HostConfig!;

        Assert.Equal((64L << 20, 64L << 20, 150_000L, 512L), (host.Memory, host.MemorySwap, host.CPUQuota, host.CPUShares));
        Assert.Equal(PodTemplate.DefaultPidsLimit, host.PidsLimit);
    }

    [Theory]
    [InlineData(null, null, "", "")]
    [InlineData(null, null, "app", "")]
    [InlineData(1000L, null, "app", "1000")]
    [InlineData(1000L, 2000L, "app", "1000:2000")]
    [InlineData(null, 2000L, "", "0:2000")]
    [InlineData(null, 2000L, "app:app", "app:2000")]
    public void A_user_is_the_manifest_s_before_the_image_s(long? user, long? group, string ofImage, string expected) =>
        Assert.Equal(expected, Of(Spec() with { Security = new SecuritySettings { RunAsUser = user, RunAsGroup = group } }, ofImage).User);

    [Theory]
    [InlineData(null, "", false)]
    [InlineData(null, "root", false)]
    [InlineData(null, "0:5", false)]
    [InlineData(null, "app", false)] // who that is, only the image's files know
    [InlineData(0L, "1000", false)]
    [InlineData(null, "1000", true)]
    [InlineData(7L, "", true)]
    public void Who_must_not_be_root_is_checked_before_the_start(long? user, string ofImage, bool fine)
    {
        var spec = Spec() with { Security = new SecuritySettings { RunAsNonRoot = true, RunAsUser = user } };
        if (fine) Of(spec, ofImage);
        else Assert.Equal("CreateContainerConfigError", Assert.Throws<NotStarted>(() => Of(spec, ofImage)).Reason);
    }

    [Fact]
    public void Host_ports_are_the_pause_container_s_and_none_where_the_host_s_network_is()
    {
        var launch = Launch(
            Spec() with
            {
                Ports = [
                    new ContainerPort("", 80, 8080, PortProtocol.Tcp), new ContainerPort("", 53, 5353, PortProtocol.Udp),
                    new ContainerPort("", 81, 0, PortProtocol.Tcp)],
            },
            Spec("other") with { Ports = [new ContainerPort("", 80, 8081, PortProtocol.Tcp)] });
        var bindings = Recipe.Pause(launch, "run", ContainerLabels, Options).HostConfig!.PortBindings!;
        var onHost = Recipe.Pause(launch with { Template = launch.Template with { HostNetwork = true } }, "run", ContainerLabels, Options);

        Assert.Equal(["53/udp", "80/tcp"], bindings.Keys.Order(StringComparer.Ordinal));
        Assert.Equal(["8080", "8081"], bindings["80/tcp"].Select(binding => binding.HostPort));
        Assert.Equal(("host", 0), (onHost.HostConfig!.NetworkMode, onHost.HostConfig.PortBindings!.Count));
    }

    [Fact]
    public void A_pause_process_that_containers_can_see_has_limits_and_no_privileges()
    {
        var launch = Launch(Spec());
        var pause = Recipe.Pause(launch with { Template = launch.Template with { SharesProcesses = true } }, "r", ContainerLabels, Options);
        var host = pause.HostConfig!;

        Assert.Equal(("65535:65535", 32L << 20, 10_000L, 32L), (pause.User, host.Memory, host.CPUQuota, host.PidsLimit));
        Assert.Equal(["ALL"], host.CapDrop);
    }

    [Theory]
    [InlineData(0, 0, 26)]
    [InlineData(1, 1_000, 26)]
    [InlineData(512_000, 51_200_000, 262_144)]
    public void Cpu_quota_and_shares_stay_within_the_kernel_s_bounds(long milliCpu, long quota, long shares)
    {
        var cpu = Resources.Zero with { Cpu = new MilliCpu(milliCpu) };
        var host = Of(Spec() with { Limits = cpu, Requests = cpu }).HostConfig!;

        Assert.Equal((0, quota, shares), (host.NanoCPUs, host.CPUQuota, host.CPUShares));
    }

    [Fact]
    public void A_hostIP_that_is_no_address_publishes_nothing()
    {
        var launch = Launch(Spec() with { Ports = [new ContainerPort("", 80, 80, PortProtocol.Tcp) { HostIp = "localhost" }] });
        var error = Assert.Throws<EngineFault>(() => Recipe.Pause(launch, "run", ContainerLabels, Options));
        Assert.Contains("hostIP 'localhost'", error.Message);
    }

    [Fact]
    public void Under_SELinux_the_node_s_files_are_relabelled_and_host_paths_are_not()
    {
        TestSystem.RequireLinux("SELinux");
        var spec = Spec() with { Mounts = [new VolumeMount("own", "/own", "", true), new VolumeMount("host", "/host", "", true)] };
        var template = Launch(spec).Template with
        {
            Volumes = [new EmptyDirVolume("own", false, null), new HostPathVolume("host", "/usr", "")],
        };
        var volumes = new PodVolumes(new PodFolder("/data/run"), template, PodPolicy.Default);
        var docker = new EngineVersion(false, "", "", new System.Version(1, 44));
        var (mounts, binds) = ContainerMounts.Of(template, spec, volumes, [("/etc/hosts", "/data/run/hosts")], relabel: true, docker);

        Assert.Equal(["/data/run/volumes/own:/own:ro,z", "/data/run/hosts:/etc/hosts:rw,z"], binds);
        Assert.Equal(("/usr", true), (Assert.Single(mounts).Source, mounts[0].BindOptions!.ReadOnlyNonRecursive));
        Assert.Empty(ContainerMounts.Of(template, spec, volumes, [], relabel: false, docker).Binds);
    }

    [Theory]
    [InlineData("", "")]
    [InlineData("mine", "HOSTNAME=mine")]
    public void Only_the_manifest_overrides_the_HOSTNAME_of_an_image(string declared, string sent)
    {
        var launch = Launch(Spec());
        var start = new ContainerStart("main", 0, declared.Length > 0 ? [new("HOSTNAME", declared)] : [], []);
        var image = new ImageInspectResponse { Config = new DockerOCIImageConfig { Env = ["HOSTNAME=0.0.0.0"] } };
        var recipe = Recipe.Container(
            launch, Spec(), start, image, new PodVolumes(new PodFolder("/data/run"), launch.Template, PodPolicy.Default), [], "pause",
            "run", ContainerLabels, Options);

        Assert.Equal(sent, string.Join(' ', recipe.Env!));
    }

    [Fact]
    public void The_AppArmor_profile_of_the_manifest_goes_to_the_engine() =>
        Assert.Equal(["apparmor=strict"], Of(Spec() with { Security = new() { AppArmorProfile = "strict" } }).HostConfig!.SecurityOpt);

    [Theory]
    [InlineData(null, "all")]
    [InlineData(0, "void")]
    [InlineData(2, "1,2")]
    public async Task A_variable_does_not_get_a_container_GPUs_that_it_was_not_assigned(int? assigned, string visible)
    {
        var recipe = Of(Spec());
        recipe.Env = ["NVIDIA_VISIBLE_DEVICES=all"];
        var start = new ContainerStart("main", 0, [new("NVIDIA_VISIBLE_DEVICES", "all")], [])
        {
            Devices = assigned is { } count ? [.. Enumerable.Range(1, count).Select(at => new NodeDevice("gpu", "T4", at, at))] : null,
        };
        using var engine = new Engine(new Uri("unix:///absent"));
        await EngineDevices.AddAsync(recipe, start, new(), engine, PodPolicy.Default with { CdiDirectories = [] }, (_, _) => { }, default);

        Assert.Equal([$"NVIDIA_VISIBLE_DEVICES={visible}"], recipe.Env);
    }

    static ContainerSpec Spec(string name = "main") => new(name, "image", [], [], [], "", [], Resources.Zero, Resources.Zero);

    static PodLaunch Launch(params ContainerSpec[] containers) => new(
        new PodRun(new PodId(new Uid(1, 1), 0, 1), Epoch.First), "web", "default", "uid", "node-1",
        new PodTemplate(
            1, Labels.Empty, Labels.Empty, [.. containers], Resources.Zero, Labels.Empty, [], [], "", "", PodRestartPolicy.Always,
            TimeSpan.Zero, null));

    static CreateContainerParameters Of(ContainerSpec spec, string imageUser = "")
    {
        var launch = Launch(spec);
        var image = new ImageInspectResponse { Config = new DockerOCIImageConfig { User = imageUser } };
        return Recipe.Container(
            launch, spec, ContainerStart.Bare("main", 0), image,
            new PodVolumes(new PodFolder("/data/run"), launch.Template, PodPolicy.Default), [], "pause",
            "run", ContainerLabels, Options);
    }
}
