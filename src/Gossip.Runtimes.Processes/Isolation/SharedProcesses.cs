using System.Runtime.InteropServices;
using System.Text.Json.Nodes;
using Gossip.Core.Templates;
using Gossip.Runtimes.Pods;
using Gossip.Runtimes.Processes.Containers;
using Gossip.Runtimes.Volumes;

namespace Gossip.Runtimes.Processes.Isolation;

/// <summary>
/// The PID namespace of a pod with <c>shareProcessNamespace</c>. Its first process is the pause program, which reaps orphans. Containers
/// can see that process and may trace it, so it has a container of its own, with no other file and no privilege.
/// </summary>
static class SharedProcesses
{
    /// <summary>No container can have a name in capitals.</summary>
    const string Name = "POD";

    const int Executable = 0b111_101_101; // 755

    // The pause program must not inherit pipes, whose end the node waits for.
    const string Detached = """
        errors=$1
        shift
        "$@" </dev/null >/dev/null 2>"$errors" || { cat "$errors" >&2; exit 1; }
        """;

    static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(2);

    /// <summary>Starts it unless it runs. If it is killed, so are all containers, and the first that restarts brings it back.</summary>
    /// <exception cref="IOException">It could not be started.</exception>
    public static async Task EnsureAsync(ProcessContext context, ProcessPod pod)
    {
        if (pod.SharingTurn is not { } turn) return;
        await turn.WaitAsync().ConfigureAwait(false);
        try
        {
            var group = context.GroupOf(pod, Name)!;
            if (group.First is null) await StartAsync(context, pod, group).ConfigureAwait(false);
            pod.SharedInit = group.First ?? throw new IOException("the pod's pause process exited at startup");
        }
        finally
        {
            turn.Release();
        }
    }

    static async Task StartAsync(ProcessContext context, ProcessPod pod, Cgroup group)
    {
        var memory = new PodMemory(pod.Folder);
        var (layer, state) = (memory.NewLayer(Name), memory.StateOf(Name));
        var (root, bundle) = (layer.Upper, new ContainerFolder(layer.Work));
        Directories.Delete(state);
        WriteProgram($"{root}/pause");
        var spec = new ContainerSpec(Name, "", [], [], [], "", [], Resources.Zero, Resources.Zero)
        {
            Security = new()
            {
                RunAsUser = SharedInit.User,
                RunAsGroup = SharedInit.User,
                ReadOnlyRoot = true,
                NoNewPrivileges = true,
                DropCapabilities = ["ALL"],
            },
        };
        var mounts = new JsonArray(
            ContainerConfig.Mount("proc", "/proc", "proc", "nosuid,nodev,noexec"),
            ContainerConfig.Mount("tmpfs", "/dev", "tmpfs", "mode=755,size=64k,nosuid"));
        ContainerConfig.Write(bundle, ContainerConfig.Build(
            spec, volumes: null, ["/pause"], new Dictionary<string, string>(), (root, mounts), pod.Sandbox!.Namespaces, group.Path));
        group.Remove();
        group.Create();
        group.Limit(Resources.Zero, SharedInit.Limits);
        group.LimitProcesses(SharedInit.MaxProcesses);
        string[] command =
        [
            ContainerShell.Setsid!, ContainerShell.ShellPath, "-c", Detached, "gossip-pause", $"{bundle.Path}/errors",
            context.Runc, "--root", state, "run", "--detach", "--bundle", bundle.Path, Name,
        ];
        if (await IsolationTools.RunAsync(command, "", StartTimeout).ConfigureAwait(false) is { Length: > 0 } error)
            throw new IOException($"cannot start the pod's pause process: {error}");
    }

    static void WriteProgram(string path)
    {
        var name = RuntimeInformation.OSArchitecture switch
        {
            Architecture.X64 => "pause-amd64",
            Architecture.Arm64 => "pause-arm64",
            _ => throw new IOException("shareProcessNamespace works only on amd64 and arm64"),
        };
        using (var program = typeof(SharedProcesses).Assembly.GetManifestResourceStream(name)!)
        using (var file = File.Create(path))
            program.CopyTo(file);
        VolumeCalls.Chmod(path, Executable);
    }
}
