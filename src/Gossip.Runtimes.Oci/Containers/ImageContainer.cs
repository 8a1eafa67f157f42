using System.Diagnostics;
using System.Globalization;
using Gossip.Core.Ports;
using Gossip.Core.Templates;
using Gossip.Runtimes.Oci.Files;
using Gossip.Runtimes.Pods;
using Gossip.Runtimes.Processes;
using Gossip.Runtimes.Processes.Containers;
using Gossip.Runtimes.Processes.Isolation;
using Gossip.Runtimes.Processes.Kernel;
using Gossip.Runtimes.Volumes;

namespace Gossip.Runtimes.Oci.Containers;

/// <summary>
/// A container that runs an image. The image's program is PID 1, and its parent outside is the shim, or else runc. That copies its output
/// to the log, and hands its exit code to the <see cref="ContainerShell"/>. Both outlive the node.
/// </summary>
sealed class ImageContainer(ProcessContext context, ProcessPod pod, string name)
{
    // In the foreground, runc gives a container a terminal only if it has one itself. It needs it for nothing else.
    const string WithTerminal = """exec "$@" 2<>/dev/ptmx""";

    static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(2), PollInterval = TimeSpan.FromMilliseconds(2);

    readonly PodMemory memory = new(pod.Folder);

    public ContainerFolder Folder { get; } = ContainerFolder.Of(pod.Folder, name);

    /// <summary>runc, with the option by which it finds this container.</summary>
    public string[] Runc => [context.Runc, "--root", State];

    /// <summary>In memory, and emptied for each attempt.</summary>
    public string State => memory.StateOf(name);

    string PidPath => $"{State}/init.pid";
    string Staging => $"{memory.RootOf(name)}-mounts";
    Cgroup Group => context.GroupOf(pod, name)!;

    /// <summary>Returns when the image's program runs, or has run.</summary>
    /// <param name="shim">The path of the <see cref="Shim.ContainerShim"/>; null to keep runc in the foreground.</param>
    /// <exception cref="StartError">runc could not start it.</exception>
    public async Task StartAsync(ContainerSpec spec, ContainerStart start, UnpackedImage image, string? shim)
    {
        // The scratch directory counts as the pod's ephemeral storage. The mounted image must not, so it is elsewhere.
        var (root, scratch) = (memory.RootOf(name), $"{Folder.Path}/scratch");
        Unmount(); // the node may have died during the last start
        var keepsFiles = ContainerAnnotations.KeepsImageVolumes(pod.Launch.Template.Annotations);
        if (keepsFiles && !ImageBundle.RanOtherImage(Folder, image)) Overlay.KeepOnlyLayer(scratch);
        else Directories.Delete(scratch);
        Directories.Delete(State);
        OwnerOnly.CreateFolder(State);
        try
        {
            Overlay.Mount(root, image.Layers.Select(layer => Path.Combine(image.LayerDirectory, layer)), scratch, keepsFiles);
            var config = ImageBundle.Build(pod, spec, start, image, Group, root, scratch, Staging);
            if (shim is null && !spec.Terminal) ImageBundle.ShareOutput(config);
            if (ContainerAnnotations.HasInit(pod.Launch.Template.Annotations, name) && !InitProcess.TryAdd(config))
                context.Reports.Report(new ContainerProgress(pod.Launch.Pod, name, start.Attempt, "NoInit", InitProcess.Missing));
            ContainerConfig.Write(Folder, ContainerConfig.Complete(config, context, pod, spec, start));
            Group.Remove();
            Group.Create();
            Group.Limit(spec.Requests, spec.Limits);
            await RunAsync(spec, start.Attempt, shim).ConfigureAwait(false);
        }
        finally
        {
            Unmount();
        }
    }

    /// <summary>The image's program; null unless it runs.</summary>
    public ProcessStat? FindInit() => ReadPid(PidPath) is { } pid && ProcessTable.Find(pid) is { IsAlive: true } init
        && ProcessTable.ReadText(string.Create(CultureInfo.InvariantCulture, $"/proc/{pid}/cgroup")) is { } groups
        && groups.Contains(Group.Path, StringComparison.Ordinal) // or another process has its number by now
        ? init
        : null;

    /// <summary>The running container's <c>/</c>, with its volumes.</summary>
    /// <exception cref="PodAccessException">It is not running.</exception>
    public OpenFile OpenRoot()
    {
        var init = FindInit() ?? throw pod.NotRunning(name);
        var root = OpenFile.At(string.Create(CultureInfo.InvariantCulture, $"/proc/{init.Pid}/root"));
        if (FindInit()?.StartTime == init.StartTime) return root;
        root.Dispose();
        throw pod.NotRunning(name);
    }

    /// <summary>Of a file that runc's <c>--pid-file</c> names; null until it is written.</summary>
    public static int? ReadPid(string path) =>
        int.TryParse(ProcessTable.ReadText(path), CultureInfo.InvariantCulture, out var pid) ? pid : null;

    /// <summary>A container that has started has these mounts in its own namespace.</summary>
    void Unmount()
    {
        memory.UnmountRoot(name);
        foreach (var pinned in Directory.Exists(Staging) ? Directory.GetFileSystemEntries(Staging) : [])
        {
            VolumeCalls.Unbind(pinned);
            if (!Libc.RemoveFolder(pinned)) File.Delete(pinned);
        }
    }

    async Task RunAsync(ContainerSpec spec, int attempt, string? shim)
    {
        var log = new RuncLog($"{State}/run.log");
        string[] container = ["--pid-file", PidPath, "--bundle", Folder.Path, IsolatedContainer.Name];
        string[] words = shim is not null ? [shim, PidPath, .. Runc, .. log.Options, "run", "--detach", .. container] :
        [
            .. spec.Terminal ? [ContainerShell.ShellPath, "-c", WithTerminal, "gossip-terminal"] : (string[])[],
            // --keep leaves the cgroup, which tells whether the program ran out of memory.
            .. CleanStart.Of(Runc), .. log.Options, "run", "--keep", .. container,
        ];
        await ContainerShell.StartImageAsync(Folder, attempt, words, Group.MembersFolder, Folder.Input(spec), PodLease.Of(pod))
            .ConfigureAwait(false);
        var shell = Folder.ReadStart()?.Process ?? throw new IOException($"cannot record the container in {Folder.Path}");
        var (ended, waited) = (context.Watcher.EndOf(shell), Stopwatch.StartNew());
        while (!File.Exists(PidPath) && !ended.IsCompleted && waited.Elapsed < StartTimeout)
            await Task.WhenAny(ended, Task.Delay(PollInterval)).ConfigureAwait(false);
        if (File.Exists(PidPath)) return;
        if (ended.IsCanceled) await ended.ConfigureAwait(false); // the node is stopping, and its next run adopts the container

        var hangs = !ended.IsCompleted;
        await Family.KillAsync(context.Watcher, hangs ? shell.Session : 0, Folder.Path).ConfigureAwait(false);
        await Group.KillAsync().ConfigureAwait(false);
        if (hangs) throw new IOException($"runc did not start the container within {StartTimeout.TotalSeconds} s");
        throw log.Error() ?? new StartError(StartError.Invalid, $"runc did not start it: {MessageFile.ReadEnd(Folder.LogPath)}");
    }
}
