using System.Net;
using System.Net.Sockets;
using Gossip.Core.Ports;
using Gossip.Core.Templates;
using Gossip.Runtimes.Processes.Containers;
using Gossip.Runtimes.Processes.Kernel;

namespace Gossip.Runtimes.Processes.Tests;

/// <summary>
/// Ways out of an isolated pod, each tried from inside, and each shown to work where nothing forbids it: else a test could pass because a
/// tool is missing. Needs root, runc, util-linux and iproute2.
/// </summary>
[SystemTest]
public sealed class ContainmentTests : IDisposable
{
    /// <summary>What a privileged pod can do, and no other.</summary>
    static readonly string[] WaysOut =
    [
        "unshare --user true", "unshare --user --map-root-user --mount --cgroup true", "unshare --mount true", "unshare --net true",
        "mount -t tmpfs x /mnt", "mount -t cgroup2 x /mnt || mount -t cgroup -o freezer x /mnt",
        "mount -o remount,rw /sys", "cd /sys/fs/cgroup/pids || cd /sys/fs/cgroup && mkdir mine && rmdir mine",
        "if cd /sys/fs/cgroup/cpu; then echo -1 >cpu.cfs_quota_us; else echo max >/sys/fs/cgroup/cpu.max; fi",
        "nsenter --target 1 --uts true",
        "mknod /tmp/disk b 254 0", "echo 1 >/proc/sys/vm/drop_caches", "dmesg", "ip link add x type veth peer name y",
    ];

    readonly DirectoryInfo folder = Directory.CreateDirectory($"/var/lib/gossip-test-{Guid.NewGuid():N}");

    public void Dispose() => folder.Delete(recursive: true);

    static string Script => string.Concat(WaysOut.Select((way, number) => $"({way}) >/dev/null 2>&1 && echo {number}\n")) + "echo end";

    static IEnumerable<string> Found(string said)
    {
        var lines = said.TrimEnd().Split('\n');
        Assert.Equal("end", lines[^1]);
        return lines[..^1].Select(number => WaysOut[int.Parse(number, System.Globalization.CultureInfo.InvariantCulture)]);
    }

    Task<string> RunAsync(PodLaunch launch, ContainerStart? start = null, Func<ProcessPodRuntime, string, Task>? meanwhile = null) =>
        IsolatedPod.RunAsync(folder.FullName, [], launch, start, meanwhile);

    static Task EndAsync(ProcessPodRuntime runtime, PodLaunch launch) =>
        runtime.ExecAsync(launch.Pod, "main", ["touch", "/tmp/end"], new PodConsole(null, Stream.Null, Stream.Null, null), default);

    [Fact]
    public async Task Root_in_a_pod_finds_no_way_out_unless_it_is_privileged()
    {
        Assert.Empty(Found(await RunAsync(IsolatedPod.Of(Script))));
        Assert.Empty(Found(await RunAsync(IsolatedPod.Of(Script, new() { DropCapabilities = ["ALL"], NoNewPrivileges = true }))));
        // With this option of cgroup v2, nobody may change the limits at the root of their own cgroup namespace.
        var keepsLimits = (await File.ReadAllTextAsync("/proc/self/mounts")).Contains("nsdelegate", StringComparison.Ordinal);
        var open = WaysOut.Where(way => !keepsLimits || !way.Contains("cpu.max", StringComparison.Ordinal));
        Assert.Equal(open, Found(await RunAsync(IsolatedPod.Of(Script, new() { Privileged = true }))));
    }

    [Fact]
    public async Task What_is_run_beside_a_container_finds_no_way_out_either()
    {
        var output = new MemoryStream();
        var launch = IsolatedPod.Of("until [ -e /tmp/end ]; do sleep 0.01; done");
        await RunAsync(launch, meanwhile: async (runtime, _) =>
        {
            string[] command = ["sh", "-c", Script + "; grep Seccomp: /proc/self/status; touch /tmp/end"];
            await runtime.ExecAsync(launch.Pod, "main", [.. command], new PodConsole(null, output, output, null), default);
        });
        Assert.Equal("end\nSeccomp:\t2\n", System.Text.Encoding.UTF8.GetString(output.ToArray()));
    }

    [Fact]
    public async Task Every_hierarchy_of_control_groups_confines_a_pod_which_sees_none_above_its_own()
    {
        var groups = "";
        var launch = IsolatedPod.Of("cat /proc/self/cgroup; until [ -e /tmp/end ]; do sleep 0.01; done");
        var seen = await RunAsync(launch, meanwhile: async (runtime, _) =>
        {
            groups = ProcessTable.Members(0, $"{PodEnvironment.Mark}={folder}")
                .Where(process => FileOf(process, "cmdline").Contains("/tmp/end", StringComparison.Ordinal)
                    && FileOf(process, "status").Contains("Seccomp:\t2", StringComparison.Ordinal))
                .Select(process => FileOf(process, "cgroup")).First(text => text.Length > 0);
            await EndAsync(runtime, launch);
        });
        Assert.All(groups.TrimEnd().Split('\n'), line => Assert.Contains(":/gossip/", line, StringComparison.Ordinal));
        Assert.All(seen.TrimEnd().Split('\n'), line => Assert.EndsWith(":/", line, StringComparison.Ordinal));
    }

    /// <summary>One of them could name a library that every program loads: also those that make the container, as root.</summary>
    [Fact]
    public async Task No_program_outside_of_a_container_has_a_variable_of_the_pod()
    {
        var start = new ContainerStart("main", 0, [new("GOSSIP_TEST", "of-the-pod")], []);
        var launch = IsolatedPod.Of("echo $GOSSIP_TEST; until [ -e /tmp/end ]; do sleep 0.01; done");
        var said = await RunAsync(launch, start, async (runtime, _) =>
        {
            var around = ProcessTable.Members(0, $"{PodEnvironment.Mark}={folder}")
                .Where(process => FileOf(process, "status").Contains("Seccomp:\t0", StringComparison.Ordinal))
                .ToList();
            Assert.NotEmpty(around);
            Assert.All(around, process => Assert.DoesNotContain("GOSSIP_TEST", ProcessTable.Variables(process.Pid).Keys));
            await EndAsync(runtime, launch);
        });
        Assert.Equal("of-the-pod\n", said);
    }

    [Fact]
    public async Task A_pod_reaches_no_socket_of_the_machine_but_one_that_it_is_given()
    {
        string[] paths = [$"{folder}/engine.sock", $"/run/{folder.Name}.sock", $"/tmp/{folder.Name}.sock"];
        var listeners = paths.Select(path =>
        {
            var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            socket.Bind(new UnixDomainSocketEndPoint(path));
            socket.Listen();
            return socket;
        }).ToList();
        try
        {
            var launch = IsolatedPod.Of(Helper.Dial([.. paths, "/given/engine.sock"]));
            var container = launch.Template.Containers[0] with { Mounts = [new("engine", "/given", "", false)] };
            launch = launch with
            {
                Template = launch.Template with { Containers = [container], Volumes = [new HostPathVolume("engine", folder.FullName, "")] },
            };
            Assert.Equal("reached /given/engine.sock\n", await RunAsync(launch));
        }
        finally
        {
            foreach (var listener in listeners) listener.Dispose();
            foreach (var path in paths) File.Delete(path);
        }
    }

    [Fact]
    public async Task What_a_pod_sends_in_the_name_of_another_address_arrives_nowhere()
    {
        using var socket = new UdpClient(new IPEndPoint(IPAddress.Any, 0));
        var port = ((IPEndPoint)socket.Client.LocalEndPoint!).Port;
        var heard = new List<string>();
        var launch = IsolatedPod.Of("until [ -e /tmp/end ]; do sleep 0.01; done");
        await RunAsync(launch, meanwhile: async (runtime, ip) =>
        {
            var machine = new IPEndPoint(IPAddress.Parse(ip[..ip.LastIndexOf('.')] + ".1"), port);
            var other = ip[..ip.LastIndexOf('.')] + ".200";
            var sends = string.Join(' ', Helper.Pretend(machine, ip, other, "127.0.0.1", "8.8.8.8", ip).Select(word => $"'{word}'"));
            var error = new MemoryStream();
            await runtime.ExecAsync(
                launch.Pod, "main", ["sh", "-c", sends + "; touch /tmp/end"], new PodConsole(null, error, error, null), default);
            Assert.Equal("", System.Text.Encoding.UTF8.GetString(error.ToArray()));
            using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(30));
            while (heard.Count(one => one == ip) < 2)
                heard.Add(System.Text.Encoding.ASCII.GetString((await socket.ReceiveAsync(patience.Token)).Buffer));
            Assert.All(heard, one => Assert.Equal(ip, one));
        });
    }

    /// <summary>Empty when the process has ended since it was listed, as the pods' short sleeps do.</summary>
    static string FileOf(ProcessStat process, string name) => ProcessTable.ReadText($"/proc/{process.Pid}/{name}") ?? "";
}
