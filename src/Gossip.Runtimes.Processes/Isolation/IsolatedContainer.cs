using System.Globalization;
using Gossip.Core.Pods.Configuration;
using Gossip.Core.Ports;
using Gossip.Core.Templates;
using Gossip.Runtimes.Pods;
using Gossip.Runtimes.Processes.Containers;

namespace Gossip.Runtimes.Processes.Isolation;

/// <summary>
/// A container in namespaces of its own (processes, mounts, control groups) beside those that its pod shares. runc makes it, and ends
/// then: what stays is the container, and the shell that waits for it. Nothing that runs outside of it hears of the pod's variables.
/// </summary>
static class IsolatedContainer
{
    /// <summary>The container's name within its own state folder.</summary>
    public const string Name = "container";

    // The first process of the container: starts the command, waits for it and for orphans. The command is not the first process itself,
    // or it would not hear SIGTERM without having asked for it. Descriptor 3 is for the exit code, 4 is the log. What the shell has built
    // in ('true', 'echo') is not meant: a program of that name is.
    const string First = $$"""
        gossip_work=$1 gossip_program=$2
        shift 2
        fail() { echo "$2" >&2; printf %s "$1" >&3; exit "$1"; }
        cd "$gossip_work" 2>/dev/null || fail 126 "workingDir '$gossip_work' is not a directory in the container"
        find() (
          case $1 in */*) [ -e "$1" ] && echo "$1"; exit; esac
          IFS=:
          for folder in $PATH; do [ -x "$folder/$1" ] && [ ! -d "$folder/$1" ] && echo "$folder/$1" && exit; done
          exit 1
        )
        gossip_found=$(find "$gossip_program") || fail 127 "'$gossip_program' was not found in the container (PATH is $PATH)"
        [ ! -d "$gossip_found" ] || fail 126 "'$gossip_program' is a directory, not a program"
        [ -x "$gossip_found" ] || fail 126 "'$gossip_program' {{Executable.NotExecutable}}"
        needs() { [ -e "${1:-/}" ] || fail 126 "'$gossip_program' needs the interpreter '$1', {{Executable.NoInterpreter}}"; }
        [ ! -f "$gossip_found" ] || read -r gossip_line 2>/dev/null <"$gossip_found"
        case $gossip_line in '#!'*) needs ${gossip_line#??} ;; esac
        trap : HUP INT QUIT TERM USR1 USR2 ALRM PIPE
        echo ready
        exec >/dev/null 2>&1
        (exec "$@" >&4 2>&4 3>&- 4>&-)
        printf %s "$?" >&3
        """;

    // Beside it, with its own outputs.
    const string Beside = """
        cd "$0" || exit 126
        (exec "$@" 3>&-)
        printf %s "$?" >&3
        """;

    const string OnTerminal = """cd "$0" && exec "$@" """;

    /// <exception cref="StartError">The command cannot run here.</exception>
    /// <exception cref="IOException">The container cannot be made here, now.</exception>
    public static async Task StartAsync(
        ContainerStart asked, ContainerSpec spec, ContainerFolder folder, ProcessPod pod, Cgroup group, ProcessContext context)
    {
        spec = InlineFiles.InDirectory(spec, DirectoryOf(spec, folder));
        spec = MachineDirectories.AddTo(spec, pod.Launch.Template, context.Hidden);
        var variables = PodEnvironment.Build(pod.Launch, asked, folder.Path, root: "");
        CleanStart.AddAliases(variables);
        string[] own = [.. OwnProgram.Resolve([Expansion.Expand(spec.Command[0], variables)])];
        var program = own[0];
        if (program.Length == 0 || program.Contains('\0'))
            throw new StartError(StartError.Invalid, "command: the name of the program is empty or contains a zero byte");
        Privileges.CheckNonRoot(spec.Security, isRoot: spec.Security.RunAsUser is null or 0);
        string[] first =
        [
            ContainerShell.ShellPath, "-c", First, "gossip-container", DirectoryOf(spec, folder), program,
            .. CleanStart.Of([.. own, .. ContainerShell.Arguments(spec, variables)], variables),
        ];
        var memory = new PodMemory(pod.Folder);
        var state = memory.StateOf(spec.Name);
        if (Directory.Exists(state)) Directory.Delete(state, recursive: true); // of the attempt before
        var layer = memory.NewLayer(spec.Name);
        var root = new ContainerRoot(folder, context.Hidden, layer);
        var mounts = root.Make(pod.Launch, spec, pod.Volumes, pod.Ip, memory.Shared);
        var config = ContainerConfig.Build(
            spec, pod.Launch.Template.FsGroup, first, variables, (layer.Root, mounts), Entered(pod, spec), group.Path);
        ContainerConfig.Protect(config, root.ProtectedLast);
        ContainerConfig.Write(folder, ContainerConfig.Complete(config, context, pod, spec, asked));
        group.Remove();
        group.Create();
        group.Limit(spec.Requests, spec.Limits);
        layer.Mount();
        try
        {
            await ContainerShell.StartIsolatedAsync(
                folder, asked.Attempt,
                [context.Runc, "--root", state, "run", "--detach", "--preserve-fds", "2", "--bundle", folder.Path, Name],
                group.MembersFolder, folder.Input(spec), PodLease.Of(pod)).ConfigureAwait(false);
        }
        finally
        {
            memory.UnmountRoot(spec.Name);
        }
    }

    /// <summary>The words that run a command in a running container, with its rights.</summary>
    /// <param name="program">runc.</param>
    /// <param name="mark">By which the command's processes can be told from the container's own.</param>
    public static IReadOnlyList<string> Exec(
        string program, IEnumerable<string> command, ContainerSpec spec, ContainerFolder folder, PodFolder pod, string mark,
        bool isTerminal)
    {
        var state = new PodMemory(pod).StateOf(spec.Name);
        string[] runc = [program, "--root", state, "exec", "--env", $"{PodEnvironment.Mark}={mark}"];
        string[] shell = [Name, ContainerShell.ShellPath, "-c"];
        return isTerminal
            ? [.. runc, "--env", "TERM=xterm", "--tty", .. shell, OnTerminal, DirectoryOf(spec, folder), .. command]
            : [
                ContainerShell.ShellPath, "-c", ContainerShell.RunBeside, "gossip-exec",
                .. runc, "--detach", "--preserve-fds", "1", .. shell, Beside, DirectoryOf(spec, folder), .. command,
            ];
    }

    /// <summary>The namespaces that its pod shares, or the node's own, which are the machine's, where the manifest says so.</summary>
    public static IEnumerable<(string Type, string Path)> Entered(ProcessPod pod, ContainerSpec spec)
    {
        var template = pod.Launch.Template;
        var own = string.Create(CultureInfo.InvariantCulture, $"/proc/{Environment.ProcessId}/ns/");
        foreach (var (type, path) in pod.Sandbox!.Namespaces) yield return (type, type == "ipc" && template.HostIpc ? own + type : path);
        if (template.HostProcesses) yield return ("pid", own + "pid");
        else if ((pod.SharedInit ?? (pod.Find(spec.Target) is { Exit: null } other ? other.Group?.First : null)) is { } target)
            yield return ("pid", string.Create(CultureInfo.InvariantCulture, $"/proc/{target}/ns/pid"));
    }

    public static string DirectoryOf(ContainerSpec spec, ContainerFolder folder) => spec.WorkingDirectory switch
    {
        "" => folder.WorkPath,
        ['/', ..] given => given,
        var given => throw new StartError(StartError.NotUsable, $"workingDir '{given}' is not an absolute path"),
    };
}
