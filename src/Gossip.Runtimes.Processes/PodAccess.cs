using System.Collections.Immutable;
using System.IO.Pipes;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Runtimes.Pods;
using Gossip.Runtimes.Processes.Containers;
using Gossip.Runtimes.Processes.Isolation;
using Gossip.Runtimes.Processes.Kernel;
using Gossip.Runtimes.Processes.Logs;

namespace Gossip.Runtimes.Processes;

/// <summary>Seeing into a pod, and what it uses.</summary>
/// <remarks>Errors: <see cref="PodAccessException"/>.</remarks>
sealed class PodAccess(ProcessContext context, IContainerDriver driver)
{
    const double TicksPerSecond = 100; // USER_HZ, the same on every Linux that .NET runs on

    public async Task ReadLogsAsync(PodRun run, string container, LogQuery query, Stream output, CancellationToken cancel)
    {
        var pod = context.Suspended.GetValueOrDefault(run) ?? PodOf(run);
        CheckContainer(pod, container);
        var folder = ContainerFolder.Of(pod.Folder, container);
        var (path, times) = query.Previous ? (folder.PreviousLogPath, folder.PreviousTimesPath) : (folder.LogPath, folder.TimesPath);
        if (!File.Exists(path))
            throw new PodAccessException(query.Previous
                ? $"container '{container}' of pod '{pod.Launch.Name}' has no previous instance"
                : $"container '{container}' of pod '{pod.Launch.Name}' has not started yet");
        var live = query.Previous ? null : pod.Find(container)?.Log;
        await new LogReader(path, times, live, query, output).CopyAsync(cancel).ConfigureAwait(false);
    }

    public Task<int> ExecAsync(PodRun run, string container, ImmutableArray<string> command, PodConsole console, CancellationToken cancel)
    {
        var pod = PodOf(run);
        CheckContainer(pod, container);
        var running = pod.Running(container);
        if (command.IsDefaultOrEmpty) throw new PodAccessException("no command was given to run");
        return driver.ExecAsync(pod, running, command, console, cancel);
    }

    public async Task AttachAsync(PodRun run, string container, PodConsole console, CancellationToken cancel)
    {
        var pod = PodOf(run);
        CheckContainer(pod, container);
        var running = pod.Running(container);
        using var done = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var output = driver.Attach(pod, running, console, done.Token);
        // first, to miss no answer
        var reading = ReadLogsAsync(run, container, new LogQuery(Follow: true, Tail: 0), output, cancel);
        var pipe = running.Folder.InputPath;
        var typing = console.Input is { } input && File.Exists(pipe) ? TypeAsync(input, running.Folder, done.Token) : Task.CompletedTask;
        try
        {
            await reading.ConfigureAwait(false);
        }
        finally
        {
            await done.CancelAsync().ConfigureAwait(false);
            await typing.ConfigureAwait(false);
        }
    }

    public Task<ImmutableArray<ContainerUsage>> UsageAsync(PodRun run, CancellationToken cancel)
    {
        var usage = ImmutableArray.CreateBuilder<ContainerUsage>();
        var pod = PodOf(run);
        foreach (var container in pod.Containers())
        {
            if (container.First is null) continue;
            usage.Add(container.Group is { } group ? UsageOf(container.Name, group) : UsageOf(container.Name, container.Family()));
        }
        return Task.FromResult(PodMemoryUse.WithRemainder(usage.DrainToImmutable(), MemoryOf(pod), pod.Launch.Template));
    }

    /// <summary>Without a cgroup and without volumes in memory, it has only what its processes have, and this is 0.</summary>
    long MemoryOf(ProcessPod pod)
    {
        if (pod.Sandbox is not null && context.Groups?.Group(Path.GetFileName(pod.Folder.Path)).Memory is { } counted) return counted.Value;
        if (pod.Volumes.MeasureMemory() is not (> 0 and var inVolumes)) return 0;
        var processes = pod.Containers().Where(container => container.First is not null).SelectMany(container => container.Family());
        return inVolumes + processes.Sum(process => ProcessTable.MemoryOf(process.Pid).Anonymous);
    }

    public Task<RuntimeUse?> MeasureAsync(bool countsProcesses, CancellationToken cancel)
    {
        var used = ImmutableArray.CreateBuilder<PodUse>();
        foreach (var (run, pod) in context.Pods)
        {
            cancel.ThrowIfCancellationRequested();
            used.Add(pod.FinalUse ?? Measure(run, pod, countsProcesses));
        }
        return Task.FromResult<RuntimeUse?>(new RuntimeUse(DiskMeter.RoomOf(context.Root), used.DrainToImmutable()));
    }

    PodUse Measure(PodRun run, ProcessPod pod, bool countsProcesses)
    {
        var hasEnded = pod.Folder.Rests;
        var use = DiskMeter.Measure(run, pod.Folder, pod.Launch.Template, default, countsProcesses ? ProcessesOf(pod) : 0);
        use = use with { Disk = new Bytes(Math.Max(0, use.Disk.Value - DroppedLogBytes(pod))) };
        if (hasEnded) pod.FinalUse = use;
        return use;
    }

    /// <summary>A log's length includes the hole at its start and what is kept for slow readers. The pod pays for neither.</summary>
    long DroppedLogBytes(ProcessPod pod) => pod.Containers()
        .SelectMany(container => (FileInfo[])[new(container.Folder.LogPath), new(container.Folder.PreviousLogPath)])
        .Sum(log => log.Exists ? Math.Max(0, log.Length - context.Options.LogLimit) : 0);

    static int ProcessesOf(ProcessPod pod) =>
        pod.Containers().Where(container => container.First is not null)
            .Sum(container => container.Group?.Processes().Count ?? container.Family().Count);

    public async Task CopyOutAsync(PodRun run, string container, string path, Stream tar, CancellationToken cancel)
    {
        var pod = PodOf(run);
        CheckContainer(pod, container);
        await driver.CopyOutAsync(pod, container, path, tar, cancel).ConfigureAwait(false);
    }

    public static ContainerUsage UsageOf(string container, Cgroup group)
    {
        var (cpu, memory, pids) = (group.Cpu, group.Memory, group.Processes());
        if (cpu is not null && memory is not null) return new ContainerUsage(container, cpu.Value, memory.Value, pids.Count);
        var counted = UsageOf(container, [.. pids.Select(ProcessTable.Find).OfType<ProcessStat>()]);
        return counted with { Cpu = cpu ?? counted.Cpu, Memory = memory ?? counted.Memory };
    }

    public static ContainerUsage UsageOf(string container, List<ProcessStat> family) => new(
        container,
        TimeSpan.FromSeconds(family.Sum(process => (double)process.CpuTicks) / TicksPerSecond),
        new Bytes(family.Select(process => ProcessTable.MemoryOf(process.Pid)).Sum(memory => memory.Anonymous + memory.Shared)
            + UnmappedMemory.Of(family)),
        family.Count);

    static async Task TypeAsync(Stream input, ContainerFolder folder, CancellationToken cancel)
    {
        try
        {
            // Not a FileStream, whose write to a full pipe cannot be cancelled.
            using var handle = Libc.OpenPipeToWrite(folder.InputPath);
            if (handle.IsInvalid) return; // the container has ended
            await using var into = new AnonymousPipeClientStream(PipeDirection.Out, handle);
            try
            {
                await input.CopyToAsync(into, cancel).ConfigureAwait(false);
            }
            finally
            {
                await folder.EndInputAsync().ConfigureAwait(false);
            }
        }
        catch (Exception gone) when (gone is IOException or OperationCanceledException)
        {
            // Either end has left.
        }
    }

    ProcessPod PodOf(PodRun run) =>
        context.Pods.TryGetValue(run, out var pod) ? pod : throw new PodAccessException("the pod is not on this node");

    static void CheckContainer(ProcessPod pod, string container)
    {
        if (pod.Launch.Template.Find(container) is null)
        {
            var names = string.Join(", ", pod.Launch.Template.AllContainers.Select(spec => spec.Name));
            throw new PodAccessException($"pod '{pod.Launch.Name}' has no container '{container}'; it has {names}");
        }
    }
}
