using System.Formats.Tar;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Threading.Channels;
using Gossip.Cli.Demo;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Runtimes.Oci;
using Gossip.Runtimes.Processes.Isolation;
using Gossip.Runtimes.Processes.Kernel;
using Gossip.Tests.Runtimes;

namespace Gossip.Runtimes.Processes.Tests.Oci;

/// <summary>Pods from images beside the rest of a node, and the ways into them.</summary>
[SystemTest]
public class OciRuntimeTests : OciImageContract
{
    const string Forever = "echo ready; while :; do sleep 1000; done";

    async Task<PodLaunch> RunAsync(PodLaunch launch)
    {
        await PrepareAsync(launch);
        Runtime.Lease(launch.Pod, () => Long);
        await StartAsync(launch);
        await UntilReadyAsync(launch.Pod, "main");
        return launch;
    }

    [Fact]
    public async Task An_image_with_one_static_program_is_started_entered_and_copied_from()
    {
        var image = Images.Add(
            DirectoryImages.NoSettings with { Entrypoint = ["/sleep"], Command = ["1000"] },
            Images.Layer(root => File.Copy("/usr/bin/busybox", $"{root}/sleep")), Images.Layer(("/app/data", "kept")));
        var launch = Launch(Of(image));
        await PrepareAsync(launch);
        await StartAsync(launch);
        var started = await Reports.Await<ContainerStarted>();

        Assert.Equal(("oci", "sha256:aaaaaaaaaaaa"), (started.Id.Split(':')[0], started.ImageId));
        Assert.Equal(0, await ExecAsync(launch, "/sleep", "0"));
        Assert.Equal(127, await ExecAsync(launch, "sh"));
        Assert.Equal(["app/", "app/data=kept"], await CopyAsync(launch, "/app"));
    }

    /// <summary>With <c>stdinOnce</c> a container runs as all did in release 0.3.0.</summary>
    [Theory, InlineData(false, "gossip-shim"), InlineData(true, "runc")]
    public async Task The_parent_of_a_program_keeps_its_output_and_exit_code_while_the_node_is_down(bool inputEnds, string parent)
    {
        var container = Shell("main", "trap 'seq 30000; exit 7' TERM; echo ready; sleep 1000 & wait");
        var launch = await RunAsync(Launch(container with { Stdin = true, StdinOnce = inputEnds }));
        await Runtime.DisposeAsync();
        var pod = Directory.GetDirectories($"{Data}/oci")[0];
        var mark = $"GOSSIP_CONTAINER={pod}/containers";
        IEnumerable<string?> Beside() =>
            ProcessTable.Members(session: 0, mark).Select(one => ProcessTable.ReadText($"/proc/{one.Pid}/comm"));
        await UntilAsync(() => Beside().Where(name => name != "sh\n").SequenceEqual([$"{parent}\n"]));

        Libc.Signal(IsolationTools.FindGroups($"{Data}/oci")!.Group($"{Path.GetFileName(pod)}/main").First!.Value, Libc.Term);
        await UntilAsync(() => !Beside().Any());
        await RestartRuntimeAsync();
        Assert.Equal(7, Survivors[0].Containers[0].ExitCode);
        Assert.Equal($"ready\n{string.Join('\n', Enumerable.Range(1, 30000))}\n", await LogAsync(launch.Pod, "main"));
    }

    [Fact]
    public async Task A_copy_follows_links_only_inside_the_container()
    {
        await File.WriteAllTextAsync($"{Data}/secret", "the machine's");
        var launch = await RunAsync(Launch(Shell("main",
            $"mkdir -p {Data} /out; printf its > {Data}/secret; ln -s {Data} /abs; ln -s ../../../../../../../..{Data} /rel; "
            + $"ln -s /proc/self/root /magic; mkfifo /out/pipe; ln -s /abs /out/link; {Forever}")));

        Assert.Equal(["secret=its"], await CopyAsync(launch, "/abs/secret"));
        Assert.Equal(["secret=its"], await CopyAsync(launch, "rel/secret"));
        Assert.Equal(["out/", "out/link>/abs"], await CopyAsync(launch, "/out"));
        await Assert.ThrowsAsync<PodAccessException>(() => CopyAsync(launch, $"/magic{Data}/secret"));
    }

    [Fact]
    public async Task A_command_ends_though_it_leaves_a_daemon_that_holds_its_output()
    {
        var launch = await RunAsync(Launch(Shell("main", Forever)));
        var output = new Said();
        var command = RunInAsync(launch.Pod, "main", "sleep 999 & echo started; exit 4", output);

        Assert.Equal(4, await command.WaitAsync(TimeSpan.FromSeconds(30)));
        Assert.Equal("started\n", output.Text);
        Assert.Equal(0, await RunInAsync(launch.Pod, "main", "ps | grep -q 'sleep 99[9]'"));
    }

    [Fact]
    public async Task A_container_keeps_its_terminal_over_a_restart_of_the_node()
    {
        const string Script = "echo ready; read word; until [ \"$(stty size)\" = '40 100' ]; do sleep 0.02; done; echo \"$word $TERM\"";
        var launch = await RunAsync(Launch(Shell("main", Script) with { Stdin = true, Terminal = true }));
        await RestartRuntimeAsync();
        var (sizes, output) = (Channel.CreateUnbounded<TerminalSize>(), new Said());
        sizes.Writer.TryWrite(new TerminalSize(100, 40));
        var console = new PodConsole(new MemoryStream("hello\r"u8.ToArray()), output, output, sizes.Reader);
        await Runtime.AttachAsync(launch.Pod, "main", console, default).WaitAsync(TimeSpan.FromSeconds(30));

        Assert.Equal("hello\r\nhello xterm\r\n", output.Text);
    }

    [Fact]
    public async Task The_stop_signal_of_the_image_is_used_after_a_restart_of_the_node()
    {
        var image = Images.Add(DirectoryImages.NoSettings with { StopSignal = "SIGRTMIN+3" }, Images.Base);
        var launch = await RunAsync(Launch(Shell("main", "trap 'exit 9' 37; echo ready; sleep 1000 & wait") with { Image = image }));
        await RestartRuntimeAsync();
        Assert.Equal([launch.Pod], Images.Users.Keys);
        await Runtime.StopAsync(launch.Pod, Long, default);

        Assert.Equal(9, (await Reports.Await<ContainerExited>()).ExitCode);
    }

    [Fact]
    public async Task A_singleton_dies_with_its_lease_while_the_node_is_away()
    {
        var launch = Launch(Shell("main", $"exec env -i sh -c '{Forever}'"));
        await RunAsync(launch with { Template = launch.Template with { IsSingleton = true } });
        var group = IsolationTools.FindGroups($"{Data}/oci")!.Group($"{Path.GetFileName(Directory.GetDirectories($"{Data}/oci")[0])}/main");
        Assert.NotEmpty(group.Processes());
        Runtime.Lease(launch.Pod, () => TimeSpan.FromMilliseconds(100));
        await Runtime.DisposeAsync();

        await UntilAsync(() => group.Processes().Count == 0
            && ProcessTable.Members(session: 0, $"GOSSIP_CONTAINER={Directory.GetDirectories($"{Data}/oci")[0]}/containers").Count == 0);
        await RestartRuntimeAsync();
        Assert.Equal(137, Survivors[0].Containers[0].ExitCode);
    }

    [Fact]
    public async Task A_container_with_cgroups_of_its_own_is_reported_as_killed_for_memory()
    {
        await RunNestingAsync("tail /dev/zero", limits: Resources.Zero with { Memory = new Bytes(32 << 20) });
        var end = await Reports.Await<ContainerExited>();

        Assert.Equal((137, "OOMKilled"), (end.ExitCode, end.Reason));
    }

    [Fact]
    public async Task A_container_with_cgroups_of_its_own_is_killed_though_one_is_frozen()
    {
        const string Script = """
            [ -e cgroup.type ] && set . cgroup.freeze 1 || set freezer freezer.state FROZEN
            mkdir $1/paused; sleep 1000 &
            echo $! >$1/paused/cgroup.procs && echo $3 >$1/paused/$2 && echo ready; wait
            """;
        var launch = await RunNestingAsync(Script);
        await UntilReadyAsync(launch.Pod, "main");
        await Runtime.StopAsync(launch.Pod, TimeSpan.Zero, default).WaitAsync(TestTimeout.Hang);

        Assert.Equal(137, (await Reports.Await<ContainerExited>()).ExitCode);
    }

    [Fact]
    public async Task A_container_in_the_machines_namespaces_ends_with_its_program()
    {
        const string Script = "sleep 1000 & [ $$ != 1 ] && hostname && readlink /proc/self/ns/net && tail -1 /etc/hosts; exit 5";
        var launch = Launch(Shell("main", Script));
        var template = launch.Template with
        {
            HostProcesses = true,
            HostNetwork = true,
            HostIpc = true,
            HostAliases = [new("192.0.2.9", ["db"])],
        };
        var (end, log) = await RunToEndAsync(launch with { Template = template });

        Assert.Equal((5, $"{Dns.GetHostName()}\n{new FileInfo("/proc/self/ns/net").LinkTarget}\n192.0.2.9\tdb\n"), (end.ExitCode, log));
    }

    [Fact]
    public async Task Host_ports_of_both_protocols_reach_a_user_other_than_root_on_a_low_port()
    {
        var port = (ushort)FreePorts.Take();
        var launch = await RunAsync(Launch(Shell("main", $"echo page >/tmp/index.html; httpd -p 80 -h /tmp; {Forever}") with
        {
            Ports = [new("", 80, port, PortProtocol.Tcp), new("", 69, port, PortProtocol.Udp)],
            Security = new() { RunAsUser = 1000 },
        }));
        using var browser = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        Assert.Equal("page\n", await browser.GetStringAsync($"http://127.0.0.2:{port}/"));

        // busybox has no UDP server, so the test listens in the pod's place.
        await Runtime.StopAsync(launch.Pod, TimeSpan.Zero, default);
        using UdpClient server = new(new IPEndPoint(IPAddress.Loopback, 0)), client = new("127.0.0.1", port);
        var udp = new ContainerPort("", (ushort)((IPEndPoint)server.Client.LocalEndPoint!).Port, port, PortProtocol.Udp);
        using var ports = Network.HostPorts.Open(Launch(Of("") with { Ports = [udp] }).Template, "127.0.0.1", "127.0.0.1", true);
        foreach (var length in (int[])[4, 0, 60_000])
        {
            await client.SendAsync(new byte[length]);
            var request = await server.ReceiveAsync().WaitAsync(TimeSpan.FromSeconds(30));
            await server.SendAsync(request.Buffer, request.RemoteEndPoint);
            Assert.Equal(length, (await client.ReceiveAsync().WaitAsync(TimeSpan.FromSeconds(30))).Buffer.Length);
        }
    }

    [Fact]
    public async Task Process_pods_and_image_pods_of_one_node_reach_each_other_and_end_together()
    {
        await using var processes = ProcessRuntime.OnThisMachine(ProcessIsolation.Namespaces)(Facts)!;
        var theirs = new Reports();
        await processes.AdoptAsync(theirs, default);
        var other = Launch(Shell("main", "echo process >/tmp/index.html; /usr/bin/busybox httpd -h /tmp; sleep 1000"));
        await processes.PrepareAsync(other, [], default);
        await processes.StartContainerAsync(other.Pod, ContainerStart.Bare("main", 0), default);
        var ip = (await theirs.Await<PodPrepared>()).Ip;
        var launch = await RunAsync(Launch(Shell("main", $"until wget -qO- {ip} 2>/dev/null; do sleep 0.05; done; {Forever}")));

        Assert.Equal("process\nready\n", await LogAsync(launch.Pod, "main"));
        Assert.True(await ProcessPodRuntime.EndAllAsync(Data));
        await Task.WhenAll(Reports.Await<ContainerExited>(), theirs.Await<ContainerExited>());
        await processes.StopAsync(other.Pod, TimeSpan.Zero, default);
    }

    [Fact]
    public async Task A_node_that_no_longer_uses_the_runtime_stops_its_pods()
    {
        await RunAsync(Launch(Container("main", Behaviour.RunsUntilAsked)));
        await Runtime.DisposeAsync();
        Assert.Null(OciRuntime.Off(Facts));
        await RestartRuntimeAsync();

        Assert.Empty(Survivors);
    }

    [Fact]
    public void A_node_says_why_it_cannot_run_images()
    {
        var nested = $"{Data}/nested";
        Runtimes.Oci.Files.Overlay.Mount(nested, [], $"{Data}/scratch");
        try
        {
            Assert.Null(OciRuntime.TryCreate(Facts with { Folder = nested }, Runc));
        }
        finally
        {
            Volumes.VolumeCalls.Unmount(nested);
        }
        Assert.Null(OciRuntime.TryCreate(Facts with { Folder = $"{Data}/other" }, runc: null));

        Assert.Collection(Conditions,
            condition => Assert.Matches("is itself on overlayfs.*--data", condition.Message),
            condition => Assert.Equal(("RuncMissing", "oci"), (condition.Reason, condition.MissingRuntime)));
    }

    Task<int> ExecAsync(PodLaunch launch, params string[] command) =>
        Runtime.ExecAsync(launch.Pod, "main", [.. command], new PodConsole(null, Stream.Null, Stream.Null, null), default);

    async Task<List<string>> CopyAsync(PodLaunch launch, string path)
    {
        var archive = new MemoryStream();
        await Runtime.CopyOutAsync(launch.Pod, "main", path, archive, default);
        archive.Position = 0;
        await using var tar = new TarReader(archive);
        List<string> entries = [];
        while (await tar.GetNextEntryAsync() is { } entry)
            entries.Add(entry.Name + (entry.DataStream is { } data ? $"={await new StreamReader(data, Encoding.UTF8).ReadToEndAsync()}"
                : entry.LinkName.Length > 0 ? $">{entry.LinkName}" : ""));
        return entries;
    }

    static async Task UntilAsync(Func<bool> holds)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        while (!holds()) await Task.Delay(10, timeout.Token);
    }
}

/// <summary>The same with a current runc instead of the machine's.</summary>
[SystemTest]
public sealed class OciCurrentRuncTests : OciRuntimeTests
{
    protected override string? Runc =>
        Path.Combine(Environment.GetEnvironmentVariable("GOSSIP_CURRENT_TOOLS") ?? "/opt/gossip-tools/current", "bin", "runc");
}
