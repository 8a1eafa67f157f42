using System.Collections.Concurrent;
using System.Collections.Immutable;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Tests.Images;

/// <summary>A container counts as started when its image is unpacked.</summary>
sealed class PullingRuntime(IImageSource images, Action<Pull> record) : IPodRuntime
{
    readonly ConcurrentDictionary<PodRun, PodLaunch> pods = [];
    IPodReports reports = null!;

    public ImmutableArray<string> Classes => [RuntimeNames.Containers];
    public Labels NodeLabels => Labels.Empty;

    public Task<ImmutableArray<SurvivingPod>> AdoptAsync(IPodReports reports, CancellationToken cancel)
    {
        this.reports = reports;
        return Task.FromResult<ImmutableArray<SurvivingPod>>([]);
    }

    public Task PrepareAsync(PodLaunch launch, ImmutableArray<VolumeFiles> files, CancellationToken cancel)
    {
        pods[launch.Pod] = launch;
        reports.Report(new PodPrepared(launch.Pod, "127.0.0.9"));
        return Task.CompletedTask;
    }

    public async Task StartContainerAsync(PodRun pod, ContainerStart start, CancellationToken cancel)
    {
        var (launch, events) = (pods[pod], new List<string>());
        var request = new ImageRequest(launch, launch.Template.Find(start.Container)!, start.Credentials, (_, text) => events.Add(text))
        {
            IsWake = start.IsWake,
        };
        try
        {
            record(new Pull(launch.Name, launch.NodeName, (await images.UnpackAsync(request, cancel)).Id, [.. events]));
            reports.Report(new ContainerStarted(pod, start.Container, start.Attempt, new WallTime(1)));
        }
        catch (ImageUnavailable failed)
        {
            // Not reported, so that no retry adds requests which the test does not expect.
            record(new Pull(launch.Name, launch.NodeName, $"{failed.Reason}: {failed.Message}", [.. events]));
        }
    }

    public Task StopAsync(PodRun pod, TimeSpan grace, CancellationToken cancel)
    {
        images.Release(pod);
        reports.Report(new PodStopped(pod));
        return Task.CompletedTask;
    }

    public Task UpdateFilesAsync(PodRun pod, ImmutableArray<VolumeFiles> files, CancellationToken cancel) => Task.CompletedTask;

    public Task StopContainerAsync(PodRun pod, string container, int attempt, TimeSpan grace, CancellationToken cancel) =>
        Task.CompletedTask;

    public Task ReadLogsAsync(PodRun pod, string container, LogQuery query, Stream output, CancellationToken cancel) => throw NoAccess();

    public Task<int> ExecAsync(
        PodRun pod, string container, ImmutableArray<string> command, PodConsole console, CancellationToken cancel) => throw NoAccess();

    public Task AttachAsync(PodRun pod, string container, PodConsole console, CancellationToken cancel) => throw NoAccess();

    public Task<ImmutableArray<ContainerUsage>> UsageAsync(PodRun pod, CancellationToken cancel) => throw NoAccess();

    public Task CopyOutAsync(PodRun pod, string container, string path, Stream tar, CancellationToken cancel) => throw NoAccess();

    public ValueTask DisposeAsync() => default;

    static PodAccessException NoAccess() => new("nothing runs");
}
