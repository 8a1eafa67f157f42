using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Formats.Tar;
using System.Text;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Cli.Tests;

/// <summary>
/// A runtime whose containers do what their name says: <c>done</c>, <c>fails</c>, <c>sick</c>, or <c>flaky</c>, which fails twice.
/// Any other keeps running.
/// </summary>
sealed class ScriptedContainers : IPodRuntime
{
    IPodReports reports = null!;

    /// <summary>How often a container of each name was started, in any pod.</summary>
    public ConcurrentDictionary<string, int> Starts { get; } = new(StringComparer.Ordinal);

    /// <summary>If set, a stopped pod's container <c>main</c> exits at once, but the pod is removed only when this completes.</summary>
    public TaskCompletionSource? Removal { get; init; }

    public ImmutableArray<string> Classes => [RuntimeNames.Containers];

    public Labels NodeLabels => Labels.Empty;

    public Task<ImmutableArray<SurvivingPod>> AdoptAsync(IPodReports reports, CancellationToken cancel)
    {
        this.reports = reports;
        return Task.FromResult<ImmutableArray<SurvivingPod>>([]);
    }

    public Task PrepareAsync(PodLaunch launch, ImmutableArray<VolumeFiles> files, CancellationToken cancel) =>
        Report(new PodPrepared(launch.Pod, "127.0.0.1"));

    public Task StartContainerAsync(PodRun pod, ContainerStart start, CancellationToken cancel)
    {
        Starts.AddOrUpdate(start.Container, 1, (_, count) => count + 1);
        var now = new WallTime(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        reports.Report(new ContainerStarted(pod, start.Container, start.Attempt, now));
        var script = start.Container.Split('-')[0];
        return script is "done" or "fails" || script == "flaky" && start.Attempt < 2
            ? Report(new ContainerExited(pod, start.Container, start.Attempt, script == "done" ? 0 : 3, "", "", now))
            : Task.CompletedTask;
    }

    public async Task StopAsync(PodRun pod, TimeSpan grace, CancellationToken cancel)
    {
        if (Removal is not null)
        {
            await StopContainerAsync(pod, "main", 0, grace, cancel);
            await Removal.Task.WaitAsync(cancel);
        }
        reports.Report(new PodStopped(pod));
    }

    public async Task ReadLogsAsync(PodRun pod, string container, LogQuery query, Stream output, CancellationToken cancel)
    {
        var lines = Enumerable.Range(1, 50).TakeLast(query.Tail ?? 50).Select(number => $"{container} says {number}\n");
        await output.WriteAsync(Encoding.UTF8.GetBytes(string.Concat(lines)), cancel);
    }

    public Task<int> ExecAsync(
        PodRun pod, string container, ImmutableArray<string> command, PodConsole console, CancellationToken cancel) =>
        Task.FromResult(container is "sick" or "fails" ? 1 : 0);

    public Task UpdateFilesAsync(PodRun pod, ImmutableArray<VolumeFiles> files, CancellationToken cancel) => Task.CompletedTask;

    public Task StopContainerAsync(PodRun pod, string container, int attempt, TimeSpan grace, CancellationToken cancel) =>
        Report(new ContainerExited(pod, container, attempt, 143, "", "", default));

    public Task<ImmutableArray<ContainerUsage>> UsageAsync(PodRun pod, CancellationToken cancel) =>
        Task.FromResult<ImmutableArray<ContainerUsage>>([]);

    public Task AttachAsync(PodRun pod, string container, PodConsole console, CancellationToken cancel) =>
        throw new PodAccessException("it has no console");

    /// <summary>A container's only file is <c>/name</c>, which holds its name.</summary>
    public async Task CopyOutAsync(PodRun pod, string container, string path, Stream tar, CancellationToken cancel)
    {
        if (path != "/name") throw new PodAccessException("it has no files");
        await using var archive = new TarWriter(tar, leaveOpen: true);
        var file = new UstarTarEntry(TarEntryType.RegularFile, "name") { DataStream = new MemoryStream(Encoding.UTF8.GetBytes(container)) };
        await archive.WriteEntryAsync(file, cancel);
    }

    public ValueTask DisposeAsync() => default;

    Task Report(PodReport report)
    {
        reports.Report(report);
        return Task.CompletedTask;
    }
}
