using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Runtimes.Pods;

namespace Gossip.Runtimes.Docker;

/// <summary>
/// Finds out how containers ended, and reports it once: events, comparisons and failed signals may all tell of one end.
/// </summary>
/// <param name="stop">The runtime's end, after which nothing is looked up.</param>
sealed class ContainerEnds(Engine engine, RuntimeNews reports, CancellationToken stop)
{
    const int LinesOfMessage = 16; // more than a status has room for, unless they are empty

    /// <summary>Something says that it ended: see, and report it.</summary>
    public async Task LookAsync(DockerPod pod, DockerContainer container)
    {
        if (!container.BeginLooking()) return;
        do
        {
            try
            {
                await container.Announced.WaitAsync(stop).ConfigureAwait(false);
                if (container.End is not null) continue;
                if (await ReadEndAsync(pod, container).ConfigureAwait(false) is not { } end) continue;
                Report(pod, container, end);
            }
            catch (Exception fault) when (fault is EngineFault or OperationCanceledException)
            {
                // The comparison when it answers again will show it.
            }
        }
        while (container.LookAgain());
    }

    /// <summary>Does nothing if the container's end is known already.</summary>
    public void Report(DockerPod pod, DockerContainer container, ContainerEnd end)
    {
        if (!container.Conclude(end)) return;
        reports.Report(ExitOf(pod.Launch.Pod, container, end));
        container.MarkEnded();
    }

    async Task<ContainerEnd?> ReadEndAsync(DockerPod pod, DockerContainer container)
    {
        try
        {
            var found = await engine.InspectAsync(container.Id, stop).ConfigureAwait(false);
            return found.IsRunning ? null : await EndAsync(pod, container, found, stop).ConfigureAwait(false);
        }
        catch (EngineFault gone) when (gone.IsNotFound)
        {
            return new ContainerEnd(
                ContainerEnd.KilledCode, ContainerEnd.Failed, "another program removed the container from the engine", RuntimeNews.Now());
        }
    }

    public async Task CheckPauseAsync(DockerPod pod)
    {
        try
        {
            if (pod.IsEnding || pod.Ip.Length == 0 || pod.Folder.Rests) return;
            if ((await engine.InspectAsync(pod.Pause, stop).ConfigureAwait(false)).IsRunning) return;
        }
        catch (EngineFault fault) when (!fault.IsNotFound)
        {
            return;
        }
        catch (Exception gone) when (gone is EngineFault or OperationCanceledException)
        {
            if (stop.IsCancellationRequested) return;
        }
        Fail(pod, "SandboxChanged", "the container that holds the pod's network is gone");
    }

    void Fail(DockerPod pod, string reason, string message)
    {
        if (pod.IsEnding) return;
        pod.IsEnding = true;
        reports.Report(new PodFailed(pod.Launch.Pod, reason, message));
    }

    public static ContainerExited ExitOf(PodRun run, DockerContainer container, ContainerEnd end) =>
        new(run, container.Name, container.Attempt, end.Code, end.Reason, end.Message, end.At);

    /// <summary>How it ended, in its own last words where it has any.</summary>
    public async Task<ContainerEnd> EndAsync(DockerPod pod, DockerContainer container, ContainerFacts found, CancellationToken cancel)
    {
        var end = End(found);
        var said = MessageFile.ReadEnd(MessageFile.In(pod.Folder.ContainerPath(container.Name)));
        if (said.Length == 0 && end.Code != 0 && pod.Launch.Template.Find(container.Name) is { LogIsMessage: true })
            try
            {
                using var log = new MemoryStream();
                var last = new LogQuery(Tail: LinesOfMessage);
                await new ContainerAccess(engine).ReadLogsAsync(container.Id, last, log, cancel).ConfigureAwait(false);
                said = MessageFile.End(log.ToArray());
            }
            catch (EngineFault)
            {
                // How it ended matters more than what it said.
            }
        return said.Length == 0 ? end : end with { Message = said };
    }

    static ContainerEnd End(ContainerFacts found) =>
        (found is { IsOomKilled: false, ExitCode: ContainerEnd.KilledCode } && KernelLog.TellsOfOutOfMemory(found.Id)
            ? found with { IsOomKilled = true }
            : found).End();

    /// <summary>Keeps what the engine says of a running container.</summary>
    public static void Learn(DockerContainer container, ContainerFacts found)
    {
        container.StartedAt = found.StartedAt;
        container.Image = found.Image;
        if (found.StopSignal.Length > 0) container.StopSignal = found.StopSignal;
    }
}
