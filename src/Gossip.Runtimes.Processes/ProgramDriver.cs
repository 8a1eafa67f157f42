using System.Collections.Immutable;
using Gossip.Core.Ports;
using Gossip.Core.Templates;
using Gossip.Runtimes.Processes.Access;
using Gossip.Runtimes.Processes.Containers;
using Gossip.Runtimes.Processes.Isolation;
using Gossip.Runtimes.Processes.Kernel;

namespace Gossip.Runtimes.Processes;

/// <summary>Containers that run programs of the machine, plain or isolated.</summary>
sealed class ProgramDriver(ProcessContext context) : IContainerDriver
{
    int execs;

    public ImmutableArray<string> Classes => [RuntimeNames.Process];
    public IImageSource? Images => null;
    public ImmutableArray<KeyValuePair<string, string>> NetworkSysctls => [];

    public Task<Func<Task>> PrepareAsync(ProcessPod pod, ContainerSpec spec, ContainerStart start, CancellationToken cancel)
    {
        if (spec.Command.IsDefaultOrEmpty)
        {
            throw new StartError(StartError.Invalid, $"container '{spec.Name}' names an image but no command, and the process runtime "
                + "runs programs of the node itself: give it a `command`, or remove `runtimeClassName: process` to run the image");
        }
        var folder = ContainerFolder.Of(pod.Folder, spec.Name);
        return Task.FromResult<Func<Task>>(() => context.GroupOf(pod, spec.Name) is { } group
            ? IsolatedContainer.StartAsync(start, spec, folder, pod, group, context)
            : PlainContainer.StartAsync(start, spec, folder, pod));
    }

    public ImageProcess? ImageOf(ProcessPod pod, string container) => null;

    public Stream Attach(ProcessPod pod, ContainerProcess running, PodConsole console, CancellationToken detached) => console.Output;

    public Task<int> ExecAsync(
        ProcessPod pod, ContainerProcess running, ImmutableArray<string> command, PodConsole console, CancellationToken cancel)
    {
        var isIsolated = running.Group is not null;
        if (isIsolated && running.Group!.First is null) throw pod.NotRunning(running.Name); // it ends
        var hasRunc = isIsolated && !PreRuncContainer.Is(running);
        var variables = hasRunc ? ContainerConfig.ReadVariables(running.Folder) : ProcessTable.Variables(running.First!.Value.Pid);
        // Below the container's own mark: it ends with the container, and can be told from it.
        var mark = $"{running.Folder.Path}/exec-{Interlocked.Increment(ref execs)}";
        try
        {
            var spec = pod.Launch.Template.Find(running.Name)!;
            var directory = isIsolated ? "/" : PlainContainer.Directory(spec, running.Folder);
            command = [.. OwnProgram.Resolve(command)];
            var first = isIsolated ? command[0] : Executable.Find(command[0], variables.GetValueOrDefault("PATH", ""), directory);
            var clean = CleanStart.Of([first, .. command.Skip(1)], variables);
            var words = hasRunc ? IsolatedContainer.Exec(context.Runc, clean, spec, running.Folder, pod.Folder, mark, console.IsTerminal)
                : [
                    .. PlainContainer.WithOomScore(pod, spec),
                    .. isIsolated ? PreRuncContainer.Exec(clean, spec, running, pod.Launch.Template.FsGroup) : clean,
                ];
            variables = hasRunc ? ContainerShell.Outside(mark) : variables;
            variables[PodEnvironment.Mark] = mark;
            return ExecSession.RunAsync(words, start =>
            {
                start.WorkingDirectory = directory;
                start.Environment.Clear();
                foreach (var (name, value) in variables) start.Environment[name] = value;
                if (console.IsTerminal) start.Environment.TryAdd("TERM", "xterm");
            }, console, () => Family.KillAsync(context.Watcher, session: 0, mark), cancel);
        }
        catch (StartError error)
        {
            throw new PodAccessException(error.Message);
        }
    }

    public async Task CopyOutAsync(ProcessPod pod, string container, string path, Stream tar, CancellationToken cancel)
    {
        var full = Path.GetFullPath(path, ContainerFolder.Of(pod.Folder, container).WorkPath);
        if (pod.Sandbox is null)
        {
            await TarOut.WriteAsync(full, tar, cancel).ConfigureAwait(false);
            return;
        }
        // Only from inside do the container's links lead where it means them to.
        var error = new MemoryStream();
        var name = Path.GetFileName(full) is { Length: > 0 } last ? last : ".";
        string[] command = ["tar", "-cf", "-", "-C", Path.GetDirectoryName(full) ?? "/", "--", name];
        var code = await ExecAsync(pod, pod.Running(container), [.. command], new PodConsole(null, tar, error, null), cancel)
            .ConfigureAwait(false);
        if (code != 0) throw new PodAccessException($"cannot copy '{path}': {System.Text.Encoding.UTF8.GetString(error.ToArray()).Trim()}");
    }
}
