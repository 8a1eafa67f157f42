using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Runtimes.Processes;

/// <summary>
/// Stops the pods of an earlier run on a node that now lacks their runtime. Nothing would watch them, and the cluster starts their
/// replacements elsewhere.
/// </summary>
sealed class LeftoverPods : IPodReports
{
    /// <summary>The node's start waits for them.</summary>
    static readonly TimeSpan MaxGrace = TimeSpan.FromSeconds(10);

    public static void Stop(ProcessRuntimeOptions options, Func<ProcessRuntimeOptions, IPodRuntime> create)
    {
        if (Directory.Exists(options.Folder)) Task.Run(() => StopAsync(options, create)).GetAwaiter().GetResult();
    }

    static async Task StopAsync(ProcessRuntimeOptions options, Func<ProcessRuntimeOptions, IPodRuntime> create)
    {
        await using var runtime = create(options with { Isolation = ProcessIsolation.None });
        var pods = await runtime.AdoptAsync(new LeftoverPods(), CancellationToken.None).ConfigureAwait(false);
        await Task.WhenAll(pods.Select(pod => pod.Launch).Select(launch =>
        {
            options.Note?.Invoke(new NodeNote(
                NoteLevel.Warning, "PodStopped", launch.Name, $"this node no longer offers the {runtime.Classes[0]} runtime"));
            var grace = launch.Template.TerminationGrace < MaxGrace ? launch.Template.TerminationGrace : MaxGrace;
            return runtime.StopAsync(launch.Pod, grace, CancellationToken.None);
        })).ConfigureAwait(false);
    }

    public void Report(PodReport report)
    {
        // The node learns that they are gone when no runtime adopts them.
    }
}
