using System.Collections.Immutable;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Tests.Runtimes;

namespace Gossip.Runtimes.Processes.Tests;

/// <summary>A pod of one container that runs a script to its end, for tests that ask what it can reach.</summary>
static class IsolatedPod
{
    public static PodLaunch Of(string script, SecuritySettings? security = null) =>
        Of(["sh", "-c", script.Replace("$", "$$", StringComparison.Ordinal)], security);

    public static PodLaunch Of(ImmutableArray<string> command, SecuritySettings? security = null)
    {
        var container = new ContainerSpec("main", "", command, [], [], "", [], Resources.Zero, Resources.Zero)
        {
            Security = security ?? SecuritySettings.None,
        };
        var template = new PodTemplate(
            7, Labels.Empty, Labels.Empty, [container], Resources.Zero, Labels.Empty, [], [], RuntimeNames.Process, "",
            PodRestartPolicy.Never, TimeSpan.Zero, null);
        return new PodLaunch(new PodRun(new PodId(new Uid(7, 7), 0, 7), Epoch.First), "reader", "default", "7", "node-1", template);
    }

    /// <param name="meanwhile">Runs once the container has started.</param>
    /// <returns>What the pod's container said.</returns>
    public static async Task<string> RunAsync(
        string data, ImmutableArray<string> hidden, PodLaunch launch, ContainerStart? start = null,
        Func<ProcessPodRuntime, string, Task>? meanwhile = null)
    {
        await using var runtime = new ProcessPodRuntime(new ProcessRuntimeOptions(Path.Combine(data, "pods"), NodeId.Of("node-1"))
        {
            Isolation = ProcessIsolation.Namespaces, Hidden = hidden,
        });
        var reports = new Reports();
        await runtime.AdoptAsync(reports, default);
        await runtime.PrepareAsync(launch, [], default);
        var ip = (await reports.Await<PodPrepared>()).Ip;
        try
        {
            await runtime.StartContainerAsync(launch.Pod, start ?? ContainerStart.Bare("main", 0), default);
            if (meanwhile is not null) await meanwhile(runtime, ip);
            await reports.Await<ContainerExited>();
            var output = new MemoryStream();
            await runtime.ReadLogsAsync(launch.Pod, "main", new LogQuery(), output, default);
            return System.Text.Encoding.UTF8.GetString(output.ToArray());
        }
        finally
        {
            await runtime.StopAsync(launch.Pod, TimeSpan.Zero, default);
        }
    }
}
