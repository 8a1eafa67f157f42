using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Tests.Runtimes;

/// <summary>A container may move its processes into cgroups of its own, as Docker in Docker and systemd do.</summary>
public abstract class PodCgroupsContract : PodSuspensionContract
{
    // In each hierarchy, all processes go two levels down. Version 2 then passes controllers on, so that none can enter the top again.
    const string Nest = """
        cd /sys/fs/cgroup; read self _ </proc/self/stat
        [ -e cgroup.type ] && groups=. || groups='pids memory cpu cpuacct freezer'
        for group in $groups; do
          mkdir -p $group/.inner/leaf || exit 1
          for pid in $(cat $group/cgroup.procs); do echo $pid 2>/dev/null >$group/.inner/leaf/cgroup.procs; done
          grep -qx $self $group/.inner/leaf/cgroup.procs || exit 1
        done
        [ ! -e cgroup.type ] || echo +memory +pids >cgroup.subtree_control || exit 1

        """;

    protected virtual bool HasOwnFiles => true;
    protected virtual bool RunsPrivileged => HasOwnFiles;

    /// <summary>Otherwise the same containers stay where they are. On version 1, an engine may show them the machine's cgroups.</summary>
    protected virtual bool NestsCgroups => RunsPrivileged && File.Exists("/sys/fs/cgroup/cgroup.controllers");

    [Fact]
    public async Task A_container_with_cgroups_of_its_own_is_measured_entered_and_stopped()
    {
        var launch = await RunNestingAsync("trap 'exit 7' TERM; sleep 1000 & echo ready; wait");
        await UntilReadyAsync(launch.Pod, "main");
        await RestartRuntimeAsync();

        var usage = Assert.Single(await Runtime.UsageAsync(launch.Pod, default));
        Assert.InRange(usage.Processes, 2, 10);
        var pod = Assert.Single(await ((IPodStatistics)Runtime).ReadStatisticsAsync(default), one => one.Launch.Pod == launch.Pod);
        Assert.InRange(Assert.Single(pod.Containers).Usage.Processes, 2, 10);
        Assert.Equal(5, await RunInAsync(launch.Pod, "main", "exit 5"));
        await Runtime.StopContainerAsync(launch.Pod, "main", attempt: 0, Long, default);
        Assert.Equal(7, (await Reports.Await<ContainerExited>()).ExitCode);

        // The next attempt finds none of the old groups, or it could not start.
        await StartAsync(launch, attempt: 1);
        await Reports.Await<ContainerStarted>(report => report.Attempt == 1);
        await UntilReadyAsync(launch.Pod, "main");
    }

    [Fact]
    public async Task A_singleton_with_cgroups_of_its_own_dies_with_its_lease()
    {
        var launch = await RunNestingAsync("exec env -i /bin/sh -c 'trap \"\" TERM; echo ready; /bin/sleep 1000; :'", isSingleton: true);
        await UntilReadyAsync(launch.Pod, "main");
        Runtime.Lease(launch.Pod, () => Short);

        Assert.Equal(137, (await Reports.Await<ContainerExited>()).ExitCode);
    }

    private protected async Task<PodLaunch> RunNestingAsync(string script, bool isSingleton = false, Resources? limits = null)
    {
        var container = Shell("main", NestsCgroups ? Nest + script : script) with
        {
            Security = new() { Privileged = NestsCgroups },
            Limits = limits ?? Resources.Zero,
        };
        var launch = Launch(container);
        launch = launch with { Template = launch.Template with { IsSingleton = isSingleton } };
        await PrepareAsync(launch);
        if (isSingleton) Runtime.Lease(launch.Pod, () => Long);
        await StartAsync(launch);
        return launch;
    }
}
