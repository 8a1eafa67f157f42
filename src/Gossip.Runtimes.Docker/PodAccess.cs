using System.Collections.Concurrent;
using System.Collections.Immutable;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Runtimes.Pods;

namespace Gossip.Runtimes.Docker;

/// <summary>Seeing into a pod: which container is meant, and what to say when it cannot be had.</summary>
/// <remarks>Errors: <see cref="PodAccessException"/>.</remarks>
sealed class PodAccess(ConcurrentDictionary<PodRun, DockerPod> pods, ContainerAccess access)
{
    public Task ReadLogsAsync(PodRun pod, string container, LogQuery query, Stream output, CancellationToken cancel) =>
        AnswerAsync(async () =>
        {
            if (query.Previous && Find(pod, container).LogStart is not null)
            {
                var path = KeptContainers.PreviousLogPath(FindPod(pod), container);
                var copy = await File.ReadAllBytesAsync(path, cancel).ConfigureAwait(false);
                await output.WriteAsync(StampedLog.Select(copy, query), cancel).ConfigureAwait(false);
                return;
            }
            var which = query.Previous ? FindPrevious(pod, container) : Find(pod, container);
            var isLater = query.Since?.UnixMilliseconds > which.LogStart?.UnixMilliseconds;
            var since = isLater ? query.Since : which.LogStart ?? query.Since;
            await access.ReadLogsAsync(which.Id, query with { Since = since }, output, cancel).ConfigureAwait(false);
        });

    public async Task<int> ExecAsync(
        PodRun pod, string container, ImmutableArray<string> command, PodConsole console, CancellationToken cancel)
    {
        var code = 0;
        async Task Run() => code = await access.ExecAsync(FindRunning(pod, container).Id, command, console, cancel).ConfigureAwait(false);
        await AnswerAsync(Run).ConfigureAwait(false);
        return code;
    }

    public Task AttachAsync(PodRun pod, string container, PodConsole console, CancellationToken cancel) =>
        AnswerAsync(() => access.AttachAsync(
            FindRunning(pod, container).Id, FindPod(pod).Launch.Template.Find(container) is { StdinOnce: true }, console, cancel));

    public async Task<ImmutableArray<ContainerUsage>> UsageAsync(PodRun pod, CancellationToken cancel)
    {
        var found = FindPod(pod);
        (ContainerUsage Usage, long Anonymous)[] running = [];
        var measuring = found.Containers().Where(container => container.End is null).Select(MeasureAsync);
        var inFiles = found.Volumes.MeasureMemory();
        await AnswerAsync(async () =>
        {
            running = await Task.WhenAll(measuring).ConfigureAwait(false);
            inFiles += await access.MeasureShmAsync(found, cancel).ConfigureAwait(false);
        }).ConfigureAwait(false);

        // An engine has no cgroup for the pod. The containers' shared memory is left out, because it may be in these files.
        var ofPod = inFiles + running.Sum(container => Math.Min(container.Anonymous, container.Usage.Memory.Value));
        return PodMemoryUse.WithRemainder([.. running.Select(container => container.Usage)], ofPod, found.Launch.Template);

        async Task<(ContainerUsage, long)> MeasureAsync(DockerContainer container)
        {
            var stats = await access.StatsAsync(container.Id, cancel).ConfigureAwait(false);
            var memory = await access.MemoryOfAsync(container, stats, cancel).ConfigureAwait(false);
            return (ContainerAccess.UsageOf(container.Name, stats, memory), memory.Anonymous ?? 0);
        }
    }

    public Task CopyOutAsync(PodRun pod, string container, string path, Stream tar, CancellationToken cancel) =>
        AnswerAsync(() => access.CopyOutAsync(Find(pod, container).Id, path, tar, cancel));

    DockerPod FindPod(PodRun pod) =>
        pods.TryGetValue(pod, out var found) ? found : throw new PodAccessException("the pod is not on this node");

    DockerContainer Find(PodRun pod, string container) => FindPod(pod).Find(container) ?? throw new PodAccessException(
        FindPod(pod).Launch.Template.Find(container) is null
            ? $"the pod has no container '{container}'"
            : $"container '{container}' has not started yet");

    DockerContainer FindRunning(PodRun pod, string container) => Find(pod, container) is { End: null } running
        ? running
        : throw new PodAccessException($"container '{container}' is not running; its output is in its log");

    DockerContainer FindPrevious(PodRun pod, string container)
    {
        var now = Find(pod, container);
        return FindPod(pod).Previous(now.Name)
            ?? throw new PodAccessException($"container '{container}' has not restarted: there is no previous log");
    }

    static async Task AnswerAsync(Func<Task> action)
    {
        try
        {
            await action().ConfigureAwait(false);
        }
        catch (EngineFault fault)
        {
            throw new PodAccessException(fault.Message);
        }
    }
}
