using System.Diagnostics;
using Gossip.Runtimes.Pods;
using Gossip.Runtimes.Processes.Containers;
using Gossip.Runtimes.Processes.Kernel;

namespace Gossip.Runtimes.Processes.Isolation;

/// <summary>
/// What the containers of an isolated pod share: network, System V and POSIX queues, host name. A sleeping shell holds it,
/// as the pause container does elsewhere: it is there before the first container and after the last, and with it goes all
/// that it held. It outlives the node.
/// </summary>
sealed class PodSandbox(ProcessStat holder)
{
    // Waiting at a pipe that nobody writes to needs no further program. It is in no control group: entering one costs
    // a wait for every core of the machine (RCU), and a sleeper has nothing to limit.
    // It ignores SIGTERM except from systemd-shutdown (the kernel cuts the name short), which would wait 90 s for it at each reboot.
    // In a system container /proc/sys may be read-only. Only then is a program started to set the host name.
    public const string Holder = """
        folder=$1
        umask 077
        trap : HUP INT QUIT USR1 USR2 ALRM PIPE
        trap 'read -r init </proc/1/comm; [ "$init" != systemd-shutdow ] || exit' TERM
        printf %s "$2" 2>/dev/null >/proc/sys/kernel/hostname || hostname -- "$2" || exit 1
        while IFS='=' read -r name value; do
            [ -z "$name" ] || printf '%s\n' "$value" >"/proc/sys/$name" || exit 1
        done <<END
        $4
        END
        if [ -n "$3" ]; then "$3" -batch - || exit 1; fi
        read -r boot </proc/sys/kernel/random/boot_id
        read -r self </proc/$$/stat
        printf '%s\n%s\n' "$boot" "$self" >"$folder/holder" || exit 1
        exec <>"$folder/hold" >/dev/null 2>&1
        while :; do read -r nothing; done
        """;

    public int HolderPid => holder.Pid;

    public async Task EndAsync(ProcessWatcher watcher)
    {
        var end = watcher.EndOf(holder);
        if (IsAlive) Libc.Signal(holder.Pid, Libc.Kill);
        await end.ConfigureAwait(false);
    }

    public bool IsAlive => ProcessTable.Find(holder.Pid) is { IsAlive: true } now && now.StartTime == holder.StartTime;

    /// <summary>A folder whose pod is, or was, isolated.</summary>
    public static bool IsIn(PodFolder folder) => File.Exists(HoldPath(folder));

    /// <summary>After this, <see cref="IsIn"/> is false.</summary>
    public static void Forget(PodFolder folder) => File.Delete(HoldPath(folder));

    /// <summary>What the pod shares, by its type in the OCI runtime specification, and where it is to be entered.</summary>
    public IEnumerable<(string Type, string Path)> Namespaces =>
        [("network", $"/proc/{HolderPid}/ns/net"), ("ipc", $"/proc/{HolderPid}/ns/ipc"), ("uts", $"/proc/{HolderPid}/ns/uts")];

    /// <param name="ip">Null for the machine's own network.</param>
    /// <param name="sysctls">The kernel's settings for what is its own.</param>
    /// <returns>Null with what went wrong; then nothing is left of it but its folder and group.</returns>
    public static async Task<(PodSandbox? Sandbox, string Problem)> StartAsync(
        PodFolder folder, string hostname, string? ip, IEnumerable<KeyValuePair<string, string>> sysctls)
    {
        File.Delete(HoldPath(folder));
        if (!Libc.MakePipe(HoldPath(folder))) return (null, $"cannot create the pipe {HoldPath(folder)}");
        var start = new ProcessStartInfo(ContainerShell.Setsid!)
        {
            RedirectStandardInput = true, RedirectStandardOutput = true, RedirectStandardError = true,
        };
        string[] words =
        [
            IsolationTools.Unshare!, "--ipc", "--uts", .. ip is null ? (string[])[] : ["--net"],
            ContainerShell.ShellPath, "-c", Holder, "gossip-pod", folder.Path, hostname, ip is null ? "" : PodNetwork.Ip!,
            string.Join('\n', sysctls.Select(one => $"{one.Key.Replace('.', '/')}={one.Value}")),
        ];
        foreach (var word in words) start.ArgumentList.Add(word);
        start.Environment.Clear();
        start.Environment["PATH"] = InstalledPrograms.SearchPath;
        start.Environment[PodEnvironment.Mark] = folder.Path;
        using var process = ChildProcess.Start(start);
        if (ip is not null) await process.StandardInput.WriteAsync(PodNetwork.Inside(ip)).ConfigureAwait(false);
        process.StandardInput.Close();
        var output = process.StandardOutput.ReadToEndAsync();
        var problem = (await process.StandardError.ReadToEndAsync().ConfigureAwait(false)).Trim();
        await output.ConfigureAwait(false);
        if (problem.Length == 0 && ip is not null) problem = await PodNetwork.ConnectAsync(ip).ConfigureAwait(false);
        if (problem.Length == 0 && Find(folder) is { } sandbox) return (sandbox, "");
        process.Kill(); // each of those programs became the next: it is the holder, if there is one
        return (null, problem.Length > 0 ? problem : "the pod's sandbox process exited at startup");
    }

    /// <summary>Of an earlier life of the node; null when its holder is gone, and with it what it held.</summary>
    public static PodSandbox? Find(PodFolder folder)
    {
        try
        {
            return File.ReadAllText(Path.Combine(folder.Path, "holder")).Split('\n') is [var boot, var line, ""]
                && boot == ProcessTable.BootId && ProcessStat.Parse(line) is { } holder
                && new PodSandbox(holder) is { IsAlive: true } sandbox
                ? sandbox
                : null;
        }
        catch (Exception absent) when (absent is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    static string HoldPath(PodFolder folder) => Path.Combine(folder.Path, "hold");
}
