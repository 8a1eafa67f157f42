using System.Diagnostics;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Runtimes.Devices;
using Gossip.Runtimes.Pods;

namespace Gossip.Tests.Runtimes;

/// <summary>What the node decides for its containers: hidden files, OOM scores and devices.</summary>
public abstract class PodPolicyContract : PodCgroupsContract
{
    readonly DirectoryInfo machine = Directory.CreateTempSubdirectory("gossip-machine-");

    /// <summary>For <see cref="PodRuntimeContract.Create"/>.</summary>
    private protected PodPolicy Policy => new([$"{Machine}/lib/data", $"{Machine}/token", $"{Machine}/keys/key"])
    {
        CdiDirectories = [CdiDirectory],
    };

    protected virtual bool HasCdi => HasOwnFiles;
    protected virtual string CdiDirectory => $"{Machine}/cdi";
    string Machine => machine.FullName;

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        machine.Delete(recursive: true);
        GC.SuppressFinalize(this);
    }

    [Fact]
    public async Task The_node_s_files_are_masked_in_a_host_path_unless_the_container_is_privileged()
    {
        WriteMachine();
        var script = $"cd {At("/host")}; cat lib/data/state token keys/key lib/other {At("/part")}/data/state 2>/dev/null; echo end";
        ContainerSpec Reader(string name) =>
            Shell(name, script) with { Mounts = [new("host", "/host", "", false), new("host", "/part", "lib", true)] };
        ContainerSpec[] privileged = RunsPrivileged ? [Reader("privileged") with { Security = new() { Privileged = true } }] : [];
        var launch = With(Launch([Reader("usual"), .. privileged]), new HostPathVolume("host", $"{Machine}/link-to-all", ""));
        await PrepareAsync(launch);
        await StartAsync(launch);

        const string All = "state token key other state end\n";
        Assert.Equal(HasOwnFiles ? "other end\n" : All, await UntilSaidAsync(launch.Pod, "usual", "end\n"));
        if (RunsPrivileged) Assert.Equal(All, await UntilSaidAsync(launch.Pod, "privileged", "end\n"));
    }

    /// <summary>As a unit mounts /var, which holds the data directory and so the pod's own working directory.</summary>
    [Fact]
    public async Task A_parent_of_the_node_s_files_can_be_mounted_at_its_own_path()
    {
        WriteMachine();
        var parent = machine.Parent!.FullName;
        var script = $"touch written && cat {At(Machine)}/lib/data/state {At(Machine)}/lib/other 2>/dev/null; echo end";
        var launch = With(
            Launch(Shell("main", script) with { Mounts = [new("host", parent, "", false)] }), new HostPathVolume("host", parent, ""));
        await PrepareAsync(launch);
        await StartAsync(launch);

        Assert.Equal(HasOwnFiles ? "other end\n" : "state other end\n", await UntilSaidAsync(launch.Pod, "main", "end\n"));
    }

    [Theory]
    [InlineData("token", "")]
    [InlineData("link-to-all/lib/data", "Directory")]
    [InlineData("lib/data/new", "DirectoryOrCreate")]
    public async Task A_host_path_among_the_node_s_files_fails_the_pod(string path, string type)
    {
        WriteMachine();
        var launch = With(
            Launch(Shell("main", "true") with { Mounts = [new("host", "/host", "", true)] }),
            new HostPathVolume("host", $"{Machine}/{path}", type));
        await Runtime.PrepareAsync(launch, [], default);

        Assert.Contains("only a privileged container", (await Reports.Await<PodFailed>()).Message, StringComparison.Ordinal);
        Assert.False(Path.Exists($"{Machine}/lib/data/new"));
        await Runtime.StopAsync(launch.Pod, TimeSpan.Zero, default);
    }

    [Fact]
    public async Task A_BestEffort_container_and_commands_in_it_are_killed_first()
    {
        var launch = Launch(Shell("main", "cat /proc/self/oom_score_adj; exec sleep 1000"));
        await PrepareAsync(launch);
        await StartAsync(launch);
        var own = await UntilSaidAsync(launch.Pod, "main", "\n");
        var said = new Said();
        await Runtime.ExecAsync(launch.Pod, "main", ["cat", "/proc/self/oom_score_adj"], new PodConsole(null, said, said, null), default);

        Assert.Equal(("1000\n", "1000\n"), (own, said.Text));
    }

    [Fact]
    public async Task A_container_gets_the_device_that_it_was_assigned_and_no_other()
    {
        if (HasOwnFiles) await WriteDevicesAsync();
        const string Script = "echo $DRIVER $CARD $(ls /dev | grep madeup) $(cat /driver.txt 2>/dev/null) "
            + "$( (: </dev/madeup1) 2>/dev/null && echo opened) end";
        var launch = Launch(Shell("winner", Script), Shell("other", Script));
        await PrepareAsync(launch);
        await Runtime.StartContainerAsync(launch.Pod, new("winner", 0, [], []) { Devices = [new NodeDevice("gpu", "T4", 0, 1)] }, default);
        await Runtime.StartContainerAsync(launch.Pod, new("other", 0, [new("GOSSIP_DEVICES", "gpu:T4:0")], []) { Devices = [] }, default);

        Assert.Equal(HasCdi ? "made-up one madeup1 library opened end\n" : "end\n", await UntilSaidAsync(launch.Pod, "winner", "end\n"));
        Assert.Equal("end\n", await UntilSaidAsync(launch.Pod, "other", "end\n"));
        if (HasCdi) Assert.True(File.Exists($"{Machine}/hook-ran"));
        else if (HasOwnFiles) await Reports.Await<ContainerProgress>(report => report.Reason == CdiDevices.NotPassed);
    }

    /// <summary>The devices are /dev/full under other names.</summary>
    async Task WriteDevicesAsync()
    {
        using (var mknod = Process.Start("mknod", ["-m", "666", $"{Machine}/node", "c", "1", "7"])) await mknod.WaitForExitAsync();
        await File.WriteAllTextAsync($"{Machine}/driver.txt", "library");
        await File.WriteAllTextAsync($"{Directory.CreateDirectory(CdiDirectory)}/made-up.yaml", $$"""
            cdiVersion: 0.5.0
            kind: example.com/gpu
            containerEdits:
              env: [DRIVER=made-up]
              mounts: [{hostPath: {{Machine}}/driver.txt, containerPath: /driver.txt, options: [ro, bind]}]
              hooks: [{hookName: createRuntime, path: /bin/touch, args: [touch, {{Machine}}/hook-ran]}]
            devices:
            - name: "0"
              containerEdits: {env: [CARD=zero], deviceNodes: [{path: /dev/madeup0, hostPath: {{Machine}}/node}]}
            - name: "1"
              containerEdits: {env: [CARD=one], deviceNodes: [{path: /dev/madeup1, hostPath: {{Machine}}/node}]}
            """);
    }

    void WriteMachine()
    {
        foreach (var path in (string[])["lib/data/state", "lib/other", "token", "keys/key"])
        {
            Directory.CreateDirectory(Path.GetDirectoryName($"{Machine}/{path}")!);
            File.WriteAllText($"{Machine}/{path}", $"{Path.GetFileName(path)} ");
        }
        Directory.CreateSymbolicLink($"{Machine}/link-to-all", Machine);
    }
}
