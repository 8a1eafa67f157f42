using System.Diagnostics;
using Gossip.Core.Ports;
using Gossip.Core.Templates;
using Gossip.Runtimes.Pods;
using Gossip.Runtimes.Processes.Isolation;

namespace Gossip.Runtimes.Processes.Tests;

/// <summary>Self-tests and pods on machines that are laid out otherwise than this one. Each is a mount namespace.</summary>
[SystemTest]
public sealed class MachineLayoutTests : IAsyncLifetime
{
    // A root that holds only links and mount points, as after an installation with many partitions. $0 is the test's directory.
    const string Partitions = """
        mkdir $0/root; mount -t tmpfs -o mode=755 none $0/root; cd $0/root
        for path in /*; do
          if [ -L $path ]; then cp -P $path .; elif [ -d $path ]; then mkdir .$path; mount --rbind $path .$path; fi
        done
        mkdir old; pivot_root . old; umount -l /old

        """;

    // As on a system that is built from a read-only image.
    const string Overlays = """
        mkdir $0/empty; mount -t tmpfs -o mode=755 none $0/empty
        for path in /usr /etc; do mount -t overlay -o ro,lowerdir=$path:$0/empty none $path; done

        """;

    readonly DirectoryInfo data = Directory.CreateTempSubdirectory("gossip-layout-");

    public ValueTask InitializeAsync()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess && IsolationTools.Runc is not null, "needs root and runc");
        return ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        await ProcessPodRuntime.EndAllAsync(data.FullName);
        data.Delete(recursive: true);
    }

    [Fact]
    public async Task Both_self_tests_pass_with_every_directory_on_a_file_system_of_its_own() =>
        Assert.Equal(["ok", "ok"], await SelfTestsAsync(Partitions));

    [Theory]
    [InlineData(Partitions, false, "written")]
    [InlineData(Partitions, true, "read-only")]
    [InlineData(Overlays + Partitions, false, "written")]
    public async Task A_pod_finds_system_directories_as_on_a_machine_with_one_file_system(string layout, bool isReadOnly, string writes)
    {
        var name = data.Name;
        var launch = IsolatedPod.Of(
            $"""
            cat /etc/hostname
            for place in /usr/share /etc /var/lib; do touch $place/{name}/file && echo volume; done
            for place in /usr /etc /var; do touch $place/{name}.txt 2>/dev/null && echo written || echo read-only; done
            echo end
            """, new() { ReadOnlyRoot = isReadOnly });
        var mounts = ((string[])["/usr/share", "/etc", "/var/lib"]).Select(place => new VolumeMount("data", $"{place}/{name}", "", false));
        var container = launch.Template.Containers[0] with { Mounts = [.. mounts] };
        var template = launch.Template with { Containers = [container], Volumes = [new EmptyDirVolume("data", false, null)] };

        var log = await RunPodAsync(layout, launch with { Template = template });

        Assert.Equal($"reader\nvolume\nvolume\nvolume\n{writes}\n{writes}\n{writes}\nend\n", log);
        Assert.DoesNotContain((string[])[$"/usr/{name}.txt", $"/etc/{name}", $"/var/lib/{name}"], Path.Exists);
    }

    [Fact]
    public async Task A_system_directory_keeps_its_owner_and_mounts_of_data_are_not_system_directories()
    {
        const string Mounts = """
            mount -t tmpfs -o mode=750,uid=1000,gid=1001 none /usr/local
            mount -t tmpfs none /var/tmp; touch /var/tmp/of-the-machine

            """;
        var launch = IsolatedPod.Of("stat -c '%u %g %a' /usr/local; test -e /var/tmp/of-the-machine || echo hidden; echo end");

        Assert.Equal("1000 1001 750\nhidden\nend\n", await RunPodAsync(Mounts, launch));
    }

    [Fact]
    public async Task A_pod_starts_beside_mounts_that_are_covered_or_cannot_be_a_layer()
    {
        const string Unusable = """
            mkdir $0/layers; mount -t tmpfs none $0/layers; cd $0/layers; mkdir a b first
            mount -t overlay -o lowerdir=/usr/share:a none first; mount -t overlay -o lowerdir=first:b none /usr/share
            cd /; mount -t tmpfs none /usr/local; mkdir /usr/local/below; mount --bind /etc /usr/local/below
            mount -t tmpfs none /usr/local; touch /usr/local/on-top

            """;

        Assert.Equal(["ok", "ok"], await SelfTestsAsync(Unusable));
        Directory.Delete($"{data.FullName}/layers");
        Assert.Equal("on-top\nend\n", await RunPodAsync(Unusable, IsolatedPod.Of("ls /usr/local; echo end")));
    }

    [Fact]
    public async Task A_pod_starts_though_the_machines_resolv_conf_leads_nowhere()
    {
        const string Dangling = """
            mkdir $0/etc; mount -t tmpfs -o mode=755 none $0/etc; ln -s /run/stopped-resolver/resolv.conf $0/etc/resolv.conf
            mount -t overlay -o ro,lowerdir=$0/etc:/etc none /etc

            """;

        Assert.Equal("end\n", await RunPodAsync(Dangling, IsolatedPod.Of("cat /etc/resolv.conf; echo end")));
    }

    [Fact]
    public async Task Images_run_though_a_container_cannot_use_the_machines_shell()
    {
        // A container sees nothing of a ramfs, so it finds the empty file that this mount covers.
        const string HideShell = """
            mkdir /layout; cd /layout; mkdir ram upper work
            mount -t ramfs none ram; cp -L /bin/sh ram/sh
            touch sh; mount --bind ram/sh sh; ln -s /layout/sh upper/sh
            programs=$(realpath /bin); mount -t overlay -o lowerdir=$programs,upperdir=upper,workdir=work none $programs

            """;
        var results = await SelfTestsAsync(Partitions + HideShell);

        Assert.Matches("^a test container did not run(?!.*--privileged)", results[0]);
        Assert.Equal("ok", results[1]);
    }

    [Theory]
    [InlineData("set -- setpriv --bounding-set=-sys_admin \"$@\"\n", "CAP_SYS_ADMIN.*--privileged")]
    [InlineData(
        "for path in $(findmnt -rnR -o TARGET /sys/fs/cgroup); do mount -o remount,bind,ro $path; done\n",
        "^(?!.*--privileged).*/sys/fs/cgroup is read-only")]
    public async Task The_advice_names_what_the_node_lacks(string setup, string advice) =>
        Assert.All(await SelfTestsAsync(setup), result => Assert.Matches(advice, result));

    async Task<string[]> SelfTestsAsync(string setup)
    {
        using var node = Start(setup, Helper.SelfTests(data.FullName));
        var lines = (await node.StandardOutput.ReadToEndAsync()).TrimEnd().Split('\n');
        await node.WaitForExitAsync();
        Assert.Equal((0, 2), (node.ExitCode, lines.Length));
        return lines;
    }

    /// <returns>The log, once it has ended with <c>end</c>.</returns>
    async Task<string> RunPodAsync(string setup, PodLaunch launch)
    {
        var pods = data.CreateSubdirectory("pods").FullName;
        using var node = Start(setup, Helper.Host(pods, launch, ProcessIsolation.Namespaces));
        try
        {
            Assert.Equal("running", await node.StandardOutput.ReadLineAsync());
            var log = $"{PodFolder.Of(pods, launch.Pod).ContainerPath("main")}/log";
            using var timeout = new CancellationTokenSource(TestTimeout.Hang);
            while (!File.ReadAllText(log).EndsWith("end\n", StringComparison.Ordinal)) await Task.Delay(10, timeout.Token);
            return File.ReadAllText(log);
        }
        finally
        {
            node.Kill();
            await node.WaitForExitAsync();
        }
    }

    Process Start(string setup, IEnumerable<string> command) => Process.Start(
        new ProcessStartInfo("unshare", ["--mount", "sh", "-ec", $"{setup}exec \"$@\"", data.FullName, .. command])
        {
            RedirectStandardOutput = true,
        })!;
}
