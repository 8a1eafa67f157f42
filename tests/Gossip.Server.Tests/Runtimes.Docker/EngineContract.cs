using System.Formats.Tar;
using Docker.DotNet.Models;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Tests.Engines;
using Gossip.Tests.Runtimes;
using ContainerSpec = Gossip.Core.Templates.ContainerSpec;

namespace Gossip.Runtimes.Docker.Tests;

/// <summary>The whole contract on a container engine, and what only container engines promise.</summary>
public abstract class EngineContract(EngineFixture fixture) : PodPolicyContract
{
    readonly TestEngine engine = fixture.Engine;
    readonly ITestOutputHelper? output = TestContext.Current.TestOutputHelper;
    readonly string? obstacle = fixture.Obstacle;

    protected string Folder { get; } = Directory.CreateTempSubdirectory("gossip-docker-").FullName;
    protected virtual string EngineName => RuntimeNames.Docker;
    protected override string CdiDirectory => $"{engine.Folder}/cdi";
    protected override bool HasCdi => engine is DockerEngine { HasCdi: true };
    protected TestEngine Engine => engine;
    protected EngineFixture Fixture => fixture;

    /// <summary>What the runtime measures of the disk that holds the images.</summary>
    private protected DiskRoom Disk { get; set; } = new(new Bytes(1L << 40), new Bytes(1L << 40));

    private protected IImageSource? ImageSource { get; set; }

    public override ValueTask InitializeAsync()
    {
        Assert.SkipWhen(obstacle is not null, obstacle ?? "");
        return base.InitializeAsync();
    }

    public override async ValueTask DisposeAsync()
    {
        if (obstacle is null) await base.DisposeAsync();
        Directory.Delete(Folder, recursive: true);
        GC.SuppressFinalize(this);
    }

    protected override IPodRuntime Create() => Create(Folder, "node-1");

    private protected DockerPodRuntime Create(string folder, string node) =>
        new(new DockerRuntimeOptions(folder, NodeId.Of(node), engine.Endpoint, "127.0.0.1", Log)
    {
        Name = EngineName,
        MeasureDisk = _ => Disk,
        Images = ImageSource,
        Policy = Policy,
    });

    void Log(NodeNote note) => output?.WriteLine(note.ToString());

    private protected override ContainerSpec Shell(string name, string script) =>
        new(name, TestImage.Tools, ["/bin/sh", "-c", script], [], [], "", [], Resources.Zero, Resources.Zero);

    private protected async Task<PodLaunch> RunAsync(params ContainerSpec[] containers)
    {
        var launch = Launch(containers);
        await PrepareAsync(launch);
        await StartAsync(launch);
        return launch;
    }

    [Fact]
    public async Task Memory_use_has_what_an_ended_container_left_in_dev_shm()
    {
        const long Size = 40 << 20;
        var loader = Shell("loader", $"head -c {Size} /dev/zero >/dev/shm/file");
        var launch = await RunAsync(Container("main", Behaviour.RunsUntilAsked), loader);
        await Reports.Await<ContainerExited>();

        var used = (await Runtime.UsageAsync(launch.Pod, default)).Sum(container => container.Memory.Value);

        Assert.InRange(used, Size, Size + (8 << 20));
    }

    [Fact]
    public async Task A_container_that_outgrows_its_memory_ends_as_OOMKilled_and_its_neighbour_runs_on()
    {
        var launch = await RunAsync(
            Container("neighbour", Behaviour.RunsUntilAsked),
            Shell("greedy", "exec tail /dev/zero") with { Limits = Resources.Zero with { Memory = new Bytes(32 << 20) } });
        var exited = await Reports.Await<ContainerExited>();

        Assert.Equal(("greedy", 137, "OOMKilled"), (exited.Container, exited.ExitCode, exited.Reason));
        Assert.Equal(0, await RunInAsync(launch.Pod, "neighbour", "true"));
    }

    [Fact]
    public async Task An_empty_volume_is_filled_with_the_images_files_and_owner_if_the_pod_says_so()
    {
        const string Image = "registry.gossip.test/owned:1";
        using var tree = await TestImage.ToolsTreeAsync();
        tree.Seek(-1024, SeekOrigin.End); // over the archive's end marker
        await using (var writer = new TarWriter(tree, leaveOpen: true))
        {
            writer.WriteEntry(new PaxTarEntry(TarEntryType.Directory, "data") { Uid = 472, Mode = (UnixFileMode)0b111_101_000 });
            writer.WriteEntry(new PaxTarEntry(TarEntryType.RegularFile, "data/a") { Uid = 7, DataStream = new MemoryStream(new byte[3]) });
            writer.WriteEntry(new PaxTarEntry(TarEntryType.HardLink, "data/b") { Uid = 7, LinkName = "data/a" });
        }
        tree.Position = 0;
        await Engine.Client.ImportAsync(Image, tree, "USER 472");
        string[] names = ["data", "absent", "etc"];
        var container = Shell("main", "stat -c '%u %a' /data; stat -c '%u %s' /data/b; ls /absent; test -e /etc/passwd || echo bare");
        var launch = With(
            Launch(container with { Image = Image, Mounts = [.. names.Select(name => new VolumeMount(name, $"/{name}", "", false))] }),
            [.. names.Select(name => new EmptyDirVolume(name, false, null))]);
        launch = launch with { Template = launch.Template with { Annotations = Labels.Of(("gossip.dev/fill-volumes", "data,absent")) } };
        await PrepareAsync(launch);
        await StartAsync(launch);
        await Reports.Await<ContainerExited>();

        Assert.Equal($"472 750\n{(EngineName == RuntimeNames.Podman ? 472 : 7)} 3\nbare\n", await LogAsync(launch.Pod, "main"));
    }

    [Fact]
    public async Task The_engine_tells_its_images_by_the_names_that_manifests_have()
    {
        var held = await Runtime.ImagesAsync(default);
        Assert.Contains(held, image => image.Bytes > 0 && NodeImages.IdOf(image.Name) == NodeImages.IdOf(TestImage.Tools));
        Assert.True(new NodeImages(held).SizeOf(NodeImages.IdOf(TestImage.Tools)) > 0);
    }

    [Fact]
    public async Task A_pod_has_settings_of_the_kernel_for_itself()
    {
        var launch = Launch(Shell("main", "cat /proc/sys/net/core/somaxconn /proc/sys/kernel/shmmni"));
        launch = launch with
        {
            Template = launch.Template with { Sysctls = [new("net.core.somaxconn", "77"), new("kernel.shmmni", "78")] },
        };
        await PrepareAsync(launch);
        await StartAsync(launch);
        await Reports.Await<ContainerExited>();

        Assert.Equal("77\n78\n", await LogAsync(launch.Pod, "main"));
    }

    [Fact]
    public async Task A_bomb_of_forks_ends_at_the_limit_of_processes()
    {
        var launch = Launch(Shell("main", "sh -c 'for i in $(seq 100); do sleep 1000 & done' 2>/dev/null; echo ready; exec sleep 1000"));
        launch = launch with { Template = launch.Template with { PidsLimit = 20 } };
        await PrepareAsync(launch);
        await StartAsync(launch);
        await UntilReadyAsync(launch.Pod, "main");

        Assert.InRange(Assert.Single(await Runtime.UsageAsync(launch.Pod, default)).Processes, 15, 20);
        await Runtime.StopAsync(launch.Pod, TimeSpan.Zero, default);
    }

    [Fact]
    public async Task A_share_of_the_cpu_is_the_engine_s_to_keep()
    {
        var launch = await RunAsync(
            Container("main", Behaviour.RunsUntilAsked) with { Limits = Resources.Zero with { Cpu = new MilliCpu(250) } });
        await UntilReadyAsync(launch.Pod, "main");

        var config = (await engine.Client.Containers.InspectContainerAsync(await IdAsync(launch, "main"))).HostConfig!;
        Assert.True(
            config.NanoCPUs == 250_000_000 || config.CPUQuota * 4 == config.CPUPeriod,
            $"{config.NanoCPUs}, {config.CPUQuota} of {config.CPUPeriod}");
    }

    [Fact]
    public async Task Containers_of_a_pod_share_its_address()
    {
        var launch = await RunAsync(
            Shell("server", "echo hello > /tmp/page; exec httpd -f -p 8080 -h /tmp"),
            Shell("client", "until wget -q -O - http://127.0.0.1:8080/page; do sleep 0.05; done"));
        await Reports.Await<ContainerExited>(report => report.Container == "client");

        Assert.Equal("hello\n", await LogAsync(launch.Pod, "client"));
    }

    [Fact]
    public async Task A_port_of_the_host_leads_to_its_container_and_is_given_once()
    {
        var port = 8090;
        var server = Shell("main", "echo hello > /tmp/page; exec httpd -f -p 8080 -h /tmp") with
        {
            Ports = [new ContainerPort("", 8080, (ushort)port, PortProtocol.Tcp)],
        };
        await RunAsync(server);
        Assert.Equal("hello\n", await fixture.Machine.GetAsync($"http://127.0.0.1:{port}/page"));

        await Runtime.PrepareAsync(Launch(server), [], default);
        Assert.Contains($"{port}", (await Reports.Await<PodFailed>()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_container_runs_as_whom_and_with_what_its_manifest_says()
    {
        var launch = Launch(
            Shell(
                "main",
                "id -u; id -g; id -G; touch /x 2>/dev/null || echo read-only; grep -E 'CapEff|NoNewPrivs' /proc/self/status | tr '\\t\\n' '  '") with
        {
            WorkingDirectory = "/tmp",
            Security = new SecuritySettings
            {
                RunAsUser = 1000, RunAsGroup = 2000, RunAsNonRoot = true, Groups = [3000], ReadOnlyRoot = true, NoNewPrivileges =
                    true, DropCapabilities = ["ALL"],
            },
        });
        await PrepareAsync(launch);
        await StartAsync(launch);
        await Reports.Await<ContainerExited>();

        Assert.Equal("1000\n2000\n2000 3000\nread-only\nCapEff: 0000000000000000 NoNewPrivs: 1 ", await LogAsync(launch.Pod, "main"));
    }

    [Fact]
    public async Task Root_is_refused_to_a_container_that_must_not_be()
    {
        await RunAsync(Container("main", Behaviour.Succeeds) with { Security = new SecuritySettings { RunAsNonRoot = true } });
        Assert.Equal("CreateContainerConfigError", (await Reports.Await<ContainerNotStarted>()).Reason);
    }

    [Fact]
    public async Task Arguments_refer_to_variables()
    {
        var launch = await RunAsync(
            Shell("main", "echo \"$1|$2|$3\"") with
            {
                Args = ["sh", "$(WHO)", "$$(WHO)", "$(NOBODY)"], Environment = [new("WHO", "me", null)],
            });
        await Reports.Await<ContainerExited>();

        Assert.Equal("me|$(WHO)|$(NOBODY)\n", await LogAsync(launch.Pod, "main"));
    }

    [Fact]
    public async Task An_image_s_own_command_runs_when_the_manifest_names_none()
    {
        var launch = await RunAsync(Shell("main", "") with { Image = TestImage.Speaks, Command = [] });
        await Reports.Await<ContainerExited>();

        Assert.Equal("as the image says\n", await LogAsync(launch.Pod, "main"));
    }

    [Theory]
    [InlineData("registry.gossip.test/absent:1", PullPolicy.Never, "ErrImageNeverPull")]
    [InlineData("127.0.0.1:1/absent:1", PullPolicy.IfNotPresent, "ErrImagePull")]
    [InlineData("127.0.0.1:1/absent:1", PullPolicy.Always, "ErrImagePull")]
    [InlineData("Not A Name", PullPolicy.IfNotPresent, "InvalidImageName")]
    [InlineData("UPPER/case", PullPolicy.IfNotPresent, "InvalidImageName")]
    internal async Task An_image_that_cannot_be_had_keeps_its_container_from_starting(string image, PullPolicy policy, string reason)
    {
        var launch = await RunAsync(Shell("main", "") with { Image = image, PullPolicy = policy });
        var not = await Reports.Await<ContainerNotStarted>();

        Assert.Equal((launch.Pod, "main", 0, reason), (not.Pod, not.Container, not.Attempt, not.Reason));
        if (reason == "ErrImagePull") Assert.Contains("127.0.0.1:1", not.Message, StringComparison.Ordinal); // the engine's own words
    }

    [Fact]
    public async Task A_program_that_is_not_there_is_a_start_that_failed()
    {
        await RunAsync(Shell("main", "") with { Command = ["no-such-program"] });
        var exited = await Reports.Await<ContainerExited>();

        Assert.Equal("StartError", exited.Reason);
        Assert.Contains("no-such-program", exited.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_container_that_somebody_else_kills_or_removes_is_reported()
    {
        var launch = await RunAsync(Container("killed", Behaviour.RunsUntilAsked), Container("removed", Behaviour.RunsUntilAsked));
        await engine.Client.Containers.KillContainerAsync(await IdAsync(launch, "killed"), new ContainerKillParameters { Signal = "KILL" });
        await engine.Client.Containers.RemoveContainerAsync(
            await IdAsync(launch, "removed"), new ContainerRemoveParameters { Force = true });

        Assert.Equal(137, (await Reports.Await<ContainerExited>(report => report.Container == "killed")).ExitCode);
        await Reports.Await<ContainerExited>(report => report.Container == "removed");
    }

    [Fact]
    public async Task A_pod_that_loses_its_network_fails()
    {
        var launch = await RunAsync(Container("main", Behaviour.RunsUntilAsked));
        await engine.Client.Containers.KillContainerAsync(await IdAsync(launch, ""), new ContainerKillParameters { Signal = "KILL" });

        Assert.Equal("SandboxChanged", (await Reports.Await<PodFailed>()).Reason);
    }

    [Fact]
    public async Task Nodes_that_share_an_engine_leave_each_other_s_containers_alone()
    {
        var other = Directory.CreateTempSubdirectory("gossip-docker-").FullName;
        try
        {
            var launch = await RunUntilReadyAsync(Behaviour.RunsUntilAsked);
            await using (var neighbour = Create(other, "node-2"))
            {
                Assert.Empty(await neighbour.AdoptAsync(new Reports(), default));
                await neighbour.StopAsync(launch.Pod, TimeSpan.Zero, default);
            }
            // Of the same name, but with a folder of its own: of another cluster.
            await using (var namesake = Create(other, "node-1")) Assert.Empty(await namesake.AdoptAsync(new Reports(), default));

            Assert.Equal(0, await RunInAsync(launch.Pod, "main", "true"));
        }
        finally
        {
            Directory.Delete(other, recursive: true);
        }
    }

    [Fact]
    public async Task What_a_node_with_a_folder_that_is_gone_left_behind_is_removed()
    {
        var other = Directory.CreateTempSubdirectory("gossip-docker-").FullName;
        var launch = Launch(Container("main", Behaviour.RunsUntilAsked));
        await using (var former = Create(other, "node-1"))
        {
            await former.AdoptAsync(new Reports(), default);
            await former.PrepareAsync(launch, [], default);
        }
        Directory.Delete(other, recursive: true);
        await RestartRuntimeAsync();

        Assert.Empty(Survivors);
        Assert.Empty(await ListAsync(launch));
    }

    [Fact]
    public async Task Nothing_of_a_stopped_pod_is_left_on_the_engine_or_on_disk()
    {
        var launch = await RunAsync(Behaviour.Fails);
        await Reports.Await<ContainerExited>();
        await StartAsync(launch, attempt: 1);
        await Reports.Await<ContainerExited>(report => report.Attempt == 1);
        await Runtime.StopAsync(launch.Pod, TimeSpan.Zero, default);

        Assert.Empty(await ListAsync(launch));
        Assert.Empty(Directory.EnumerateFileSystemEntries(Folder));
    }

    [Fact]
    public async Task A_pod_whose_containers_ended_with_the_machine_is_suspended_and_has_its_log()
    {
        var launch = await RunUntilReadyAsync(Behaviour.RunsUntilAsked);
        var log = await LogAsync(launch.Pod, "main");
        await Runtime.DisposeAsync();
        await Engine.Client.Containers.KillContainerAsync(await IdAsync(launch, ""), new ContainerKillParameters());
        await RestartRuntimeAsync();

        Assert.True(Assert.Single(Survivors).IsSuspended);
        Assert.DoesNotContain(await ListAsync(launch), ContainerLabels.IsRunning);
        await PrepareAsync(launch);
        await StartAsync(launch, attempt: 1);
        Assert.Equal(log, await LogAsync(launch.Pod, "main", new LogQuery(Previous: true)));
    }

    [Fact]
    public async Task An_engine_that_is_not_there_at_the_start_is_told_at_once()
    {
        var reports = new Reports();
        await using var runtime = new DockerPodRuntime(new DockerRuntimeOptions(
            Folder, NodeId.Of("node-1"), new Uri($"unix://{Folder}/nobody.sock"), "127.0.0.1") { Name = EngineName });
        var survivors = await runtime.AdoptAsync(reports, default);

        Assert.Empty(survivors);
        Assert.Equal(EngineName, Assert.IsType<RuntimeLost>(Assert.Single(reports.All)).Runtime);
    }

    private protected async Task<string> IdAsync(PodLaunch launch, string container) => (await ListAsync(launch)).Single(
        one => (one.Labels!.TryGetValue("gossip.container", out var name) ? name : "") == container).ID;

    private protected async Task<IList<ContainerListResponse>> ListAsync(PodLaunch launch)
    {
        var run = Path.GetFileName(Gossip.Runtimes.Pods.PodFolder.Of(Folder, launch.Pod).Path);
        return await engine.Client.Containers.ListContainersAsync(new ContainersListParameters
        {
            All = true, Filters = new Dictionary<string, IDictionary<string, bool>>
            {
                ["label"] = new Dictionary<string, bool> { [$"gossip.pod={run}"] = true },
            },
        });
    }
}
