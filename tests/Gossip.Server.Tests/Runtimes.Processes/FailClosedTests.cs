using System.Diagnostics;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Runtimes.Processes.Containers;
using Gossip.Runtimes.Processes.Isolation;
using Gossip.Runtimes.Processes.Kernel;
using Gossip.Tests.Runtimes;

namespace Gossip.Runtimes.Processes.Tests;

/// <summary>A root node with runc runs isolated process pods or none, unless its operator opts out.</summary>
[SystemTest]
public sealed class FailClosedTests : IAsyncLifetime
{
    readonly DirectoryInfo data = Directory.CreateTempSubdirectory("gossip-closed-");
    readonly List<NodeCondition> conditions = [];
    readonly PodLaunch launch = IsolatedPod.Of("cat /proc/self/cgroup; echo ready; exec sleep 1000");
    readonly Reports reports = new();

    string Pods => Path.Combine(data.FullName, "pods");

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await ProcessPodRuntime.EndAllAsync(data.FullName);
        data.Delete(recursive: true);
    }

    ProcessPodRuntime? Create(ProcessIsolation isolation, string? runc) => ProcessPodRuntime.TryCreate(
        new ProcessRuntimeOptions(Pods, NodeId.Of("node-1")) { Isolation = isolation, Runc = runc, SetCondition = conditions.Add });

    string BrokenRunc()
    {
        var path = Path.Combine(data.FullName, "runc");
        // Written by another process: a file that this one has open for writing while it forks cannot be executed.
        using var writer = Process.Start("sh", ["-c", "printf '#!/bin/sh\\necho no mounts >&2; exit 1\\n' >$0; chmod +x $0", path]);
        writer.WaitForExit();
        return path;
    }

    async Task StartAndDisposeAsync(ProcessIsolation isolation)
    {
        await using var runtime = Create(isolation, IsolationTools.Runc)!;
        await runtime.AdoptAsync(new Reports(), default);
        await runtime.PrepareAsync(launch, [], default);
        await runtime.StartContainerAsync(launch.Pod, ContainerStart.Bare("main", 0), default);
        Assert.NotEmpty(Processes());
    }

    List<ProcessStat> Processes() => ProcessTable.Members(session: 0, $"{PodEnvironment.Mark}={Pods}");

    [Theory]
    [InlineData(ProcessIsolation.Auto)]
    [InlineData(ProcessIsolation.Namespaces)]
    public void A_runc_that_fails_leaves_no_runtime_and_a_condition_with_the_cause_and_the_flag(ProcessIsolation isolation)
    {
        Assert.Null(Create(isolation, BrokenRunc()));

        var condition = Assert.Single(conditions);
        Assert.Equal(("ProcessIsolation", "False", RuntimeNames.Process), (condition.Type, condition.Status, condition.MissingRuntime));
        Assert.Matches("runc: no mounts.*--process-isolation none", condition.Message);
    }

    [Fact]
    public async Task A_machine_with_runc_and_all_controllers_isolates_and_has_no_condition()
    {
        await using var runtime = Create(ProcessIsolation.Auto, IsolationTools.Runc)!;

        Assert.Equal("namespaces", runtime.NodeLabels[ProcessPodRuntime.IsolationLabel]);
        Assert.Empty(conditions);
    }

    [Fact]
    public async Task Pods_are_plain_only_after_an_opt_out_or_in_auto_without_runc()
    {
        await using var optedOut = Create(ProcessIsolation.None, BrokenRunc());
        await using var withoutRunc = Create(ProcessIsolation.Auto, runc: null);

        Assert.Equal(("none", "none"), (Label(optedOut), Label(withoutRunc)));
        Assert.Null(Create(ProcessIsolation.Namespaces, runc: null));
        Assert.Contains("install runc", Assert.Single(conditions).Message, StringComparison.Ordinal);

        static string? Label(ProcessPodRuntime? runtime) => runtime?.NodeLabels[ProcessPodRuntime.IsolationLabel];
    }

    [Theory]
    [InlineData(ProcessIsolation.None)]
    [InlineData(ProcessIsolation.Namespaces)]
    public async Task A_node_without_the_runtime_stops_the_pods_of_its_last_run(ProcessIsolation before)
    {
        await StartAndDisposeAsync(before);

        Assert.Null(Create(ProcessIsolation.Auto, BrokenRunc()));
        Assert.Empty(Processes());
        Assert.Empty(Directory.GetFileSystemEntries(Pods));
    }

    [Fact]
    public async Task A_plain_pod_is_adopted_by_a_node_that_isolates_but_reported_and_never_restarted_plain()
    {
        await StartAndDisposeAsync(ProcessIsolation.None);
        await using var runtime = Create(ProcessIsolation.Auto, IsolationTools.Runc)!;

        Assert.Null(Assert.Single(await runtime.AdoptAsync(reports, default)).Containers[0].ExitCode);
        Assert.EndsWith("default/reader", conditions[^1].Message, StringComparison.Ordinal);
        await runtime.StopContainerAsync(launch.Pod, "main", attempt: 0, TimeSpan.Zero, default);
        await runtime.StartContainerAsync(launch.Pod, ContainerStart.Bare("main", 1), default);
        Assert.Equal("SandboxChanged", (await reports.Await<PodFailed>()).Reason);
        Assert.Empty(Processes());
        await runtime.StopAsync(launch.Pod, TimeSpan.Zero, default);
        Assert.Equal("", conditions[^1].Message);
    }

    /// <summary>In its own mount namespace. On a machine with cgroup v1, the second case is v2 without any controller.</summary>
    [Theory]
    [InlineData("umount /sys/fs/cgroup/memory")]
    [InlineData("umount -R /sys/fs/cgroup && mount -t cgroup2 none /sys/fs/cgroup")]
    public async Task A_pod_with_limits_is_isolated_although_controllers_are_missing(string setup)
    {
        var limits = Resources.Zero with { Memory = new Bytes(64 << 20), Cpu = new MilliCpu(500) };
        var container = launch.Template.Containers[0] with { Limits = limits };
        var limited = launch with { Template = launch.Template with { Containers = [container] } };
        Directory.CreateDirectory(Pods);
        string[] command = ["--mount", "sh", "-c", $"{setup}; exec \"$@\"", "sh", .. Helper.Host(Pods, limited, ProcessIsolation.Auto)];
        using var node = Process.Start(new ProcessStartInfo("unshare", command) { RedirectStandardOutput = true })!;
        try
        {
            Assert.Equal("running", await node.StandardOutput.ReadLineAsync());
            Assert.True(PodSandbox.IsIn(Gossip.Runtimes.Pods.PodFolder.Of(Pods, launch.Pod)));
        }
        finally
        {
            node.Kill();
            await node.WaitForExitAsync();
        }
    }
}
