using System.Diagnostics;
using System.Globalization;
using Gossip.Core.Pods.Configuration;
using Gossip.Core.Templates;
using Gossip.Runtimes.Processes.Kernel;

namespace Gossip.Runtimes.Processes.Containers;

/// <summary>
/// Starts a container as a child that outlives the node: it has a session of its own, and a small
/// shell stays beside the command, because only a parent learns an exit code and the node may be gone by then. The
/// shell survives the signals sent to its group and uses nothing but what is built into it.
/// </summary>
static class ContainerShell
{
    public const string ShellPath = "/bin/sh";

    // Of the outer shell only: the command finds caught signals as they were, since it runs in a subshell. A pipe that is
    // opened for both ways waits for nobody and never ends. The variables have a prefix, or they would overwrite the command's own.
    const string Record = """
        gossip_folder=$1 gossip_attempt=$2 gossip_input=$3 gossip_lease=$4 gossip_members=$5 gossip_score=$6 gossip_tee=$7
        shift 7
        umask 077
        trap : HUP INT QUIT TERM USR1 USR2 ALRM PIPE
        read -r gossip_boot </proc/sys/kernel/random/boot_id
        read -r gossip_self </proc/$$/stat
        printf '%s\n%s\n%s\n' "$gossip_attempt" "$gossip_boot" "$gossip_self" >"$gossip_folder/pid" || exit 126
        exec <>"$gossip_input" 3>>"$gossip_folder/log"
        kill_below() {
            [ -f "$1/cgroup.procs" ] || return 0
            while read -r member; do kill -KILL "$member"; done <"$1/cgroup.procs"
            for below in "$1"/*/ "$1"/.[!.]*/ "$1"/..?*/; do kill_below "${below%/}"; done
        }
        kill_group() { [ -z "$gossip_members" ] || kill_below "$gossip_members"; } 2>/dev/null

        """;

    // With stdinOnce the command only reads the pipe. The end for writing is held by a copy of the shell, until a line arrives in a second
    // pipe: from the node when the first client has ended its input, or from this shell when the container has ended.
    const string InputOnce = """
        if [ -p "$gossip_input.end" ]; then
          exec 6<>"$gossip_input" 7<>"$gossip_input.end" <"$gossip_input"
          ( exec >/dev/null 2>&1 3>&-; read -r _ <&7 ) &
          exec 6>&- 7>&-
          trap '[ ! -p "$gossip_input.end" ] || echo 1<>"$gossip_input.end"' EXIT
        fi

        """;

    // Of a singleton: a process beside the command that goes by the machine's clock and kills all of the container when its lease
    // is over, also while the node is paused or gone. It is deaf to SIGTERM, and holds none of the shell's outputs open. SIGUSR2 ends it.
    const string Guard = """
        leased() {
            read -r gossip_until 2>/dev/null <"$gossip_lease" && read -r gossip_up gossip_idle </proc/uptime &&
                [ "${gossip_up%.*}${gossip_up#*.}" -lt "$gossip_until" ]
        }
        leased || { echo 'its lease is over' >&2; exit 125; }
        (
            trap '' HUP INT QUIT TERM USR1 ALRM PIPE
            unset GOSSIP_CONTAINER
            exec >/dev/null 2>&1 3>&- </dev/null
            PATH=/usr/bin:/bin:$PATH
            while leased; do sleep 0.2 || sleep 1; done
            read -r me _ </proc/self/stat
            for round in 1 2 3; do
                kill_group
                for process in $(grep -lsF "GOSSIP_CONTAINER=$gossip_folder" /proc/[0-9]*/environ); do
                    process=${process#/proc/} process=${process%/environ}
                    [ "$process" = "$me" ] || [ "$process" = "$$" ] || kill -KILL "$process" # the shell writes down the end
                done
            done
            kill -KILL 0
        ) &

        """;

    // Until its outputs are turned away they are pipes to the node: closing them says "recorded, and ready for signals",
    // and what came out before is what went wrong. Only the command writes to the log; the shell's own remarks
    // ("Terminated") do not.
    const string RunPlain = """
        exec >/dev/null 2>&1
        (umask 022; [ -z "$gossip_score" ] || echo "$gossip_score" >/proc/self/oom_score_adj; exec "$@" >&3 2>&3 3>&-)
        code=$?

        """;

    // What makes the container ends at once. The container's first process says itself when it is ready. It alone holds the pipe for the
    // exit code, so that its end is the pipe's, and of what a container may write there no more than a code is read.
    // A runc that is killed leaves its init process behind, which would wait for ever and keep the pipes open.
    const string RunIsolated = """
        exec 5>&1
        code=$(umask 022; { "$@" 4>&3 3>&1 >&5 5>&- || kill_group; } | head -c 3)
        case $code in '' | *[!0-9]*) code=137 ;; esac
        kill_group
        [ -z "$gossip_lease" ] || { kill -USR2 0; wait $!; } # the guard; the container is not in this group

        """;

    // The shim or runc stays as the parent of an image's program, which has no shell to wait for it. It copies the output to the log. If it
    // is killed, so is the container, before the guard is.
    const string RunImage = RunPlain + """
        kill_group
        [ -z "$gossip_lease" ] || { kill -USR2 0; wait; }

        """;

    /// <summary>The same for a command beside the container's own, which has the outputs of this shell.</summary>
    public const string RunBeside = """
        exec 4>&1
        code=$("$@" 3>&1 >&4 4>&- | head -c 3)
        case $code in '' | *[!0-9]*) code=137 ;; esac
        exit "$code"
        """;

    const string Conclude = """
        printf '%s\n' "$code" >"$gossip_folder/exit"
        exit "$code"
        """;

    public static readonly string? Setsid = InstalledPrograms.Find("setsid");

    /// <summary>Why process pods cannot run on this machine, and what to do about it; null when they can.</summary>
    public static string? Obstacle()
    {
        if (!OperatingSystem.IsLinux()) return "the process runtime works on Linux only";
        if (!File.Exists(ShellPath)) return $"the process runtime needs {ShellPath}; install a shell, such as dash or busybox";
        if (Setsid is null) return "the process runtime needs `setsid`; install util-linux (or busybox)";
        if (LogCopier.Tee is null) return "the process runtime needs `tee`; install coreutils (or busybox)";
        if (ProcessTable.BootId.Length == 0) return "the process runtime needs /proc; mount it";
        var self = Libc.OpenPid(Environment.ProcessId);
        if (self < 0) return "the process runtime needs pidfd_open; use Linux 5.3 or newer";
        Libc.Close(self);
        return null;
    }

    /// <summary>What follows the program's name.</summary>
    public static IEnumerable<string> Arguments(ContainerSpec spec, Dictionary<string, string> variables) =>
        spec.Command.Skip(1).Concat(spec.Args.IsDefault ? [] : spec.Args).Select(word => Expansion.Expand(word, variables));

    /// <summary>Returns once the container is recorded on disk and its command is about to run.</summary>
    /// <param name="words">The program by its full path, and its arguments.</param>
    /// <param name="input">What it reads.</param>
    /// <param name="lease">The file that says until when it may live; empty for as long as it likes.</param>
    /// <param name="oomScore">Of the command, which would otherwise inherit the node's.</param>
    /// <exception cref="StartError">The command cannot run here.</exception>
    /// <exception cref="IOException">What it needs cannot be made, now.</exception>
    public static Task StartPlainAsync(
        ContainerFolder folder, int attempt, IEnumerable<string> words, string directory, string input,
        Dictionary<string, string> variables, string lease, int oomScore) =>
        LogCopier.WithPipeAsync(
            folder, () => StartAsync(folder, attempt, words, directory, input, variables, lease, members: "", RunPlain, oomScore));

    /// <inheritdoc cref="StartPlainAsync"/>
    /// <param name="words">What makes the container, and passes on two descriptors: 3 for the exit code, 4 for the log.</param>
    /// <param name="members">The directory of its cgroup.</param>
    public static Task StartIsolatedAsync(
        ContainerFolder folder, int attempt, IEnumerable<string> words, string members, string input, string lease) =>
        LogCopier.WithPipeAsync(
            folder, () => StartAsync(folder, attempt, words, "/", input, Outside(folder.Path), lease, members, RunIsolated));

    /// <summary>Returns once the container is recorded on disk and runc is about to run.</summary>
    /// <param name="words">The shim or runc, which exits when the container does.</param>
    /// <param name="members">The directory of its cgroup. An image's programs do not carry the mark.</param>
    public static Task StartImageAsync(
        ContainerFolder folder, int attempt, IEnumerable<string> words, string members, string input, string lease) =>
        StartAsync(folder, attempt, words, "/", input, Outside(folder.Path), lease, members, RunImage);

    /// <summary>
    /// The variables of what runs as the node's user for an isolated container, and outside of it: none of the pod's own, one of which
    /// could name a library to load (<c>LD_PRELOAD</c>), or a folder to look for programs in.
    /// </summary>
    public static Dictionary<string, string> Outside(string mark) =>
        new(StringComparer.Ordinal) { ["PATH"] = InstalledPrograms.SearchPath, [PodEnvironment.Mark] = mark };

    static async Task StartAsync(
        ContainerFolder folder, int attempt, IEnumerable<string> words, string directory, string input,
        Dictionary<string, string> variables, string lease, string members, string run, int? oomScore = null)
    {
        var isIsolated = run == RunIsolated;
        var start = new ProcessStartInfo(ShellPath)
        {
            StartDetached = true,
            WorkingDirectory = directory,
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            ArgumentList =
            {
                "-c", Record + (run == RunImage ? "" : LogCopier.Script) + InputOnce + (lease.Length > 0 ? Guard : "") + run + Conclude,
                "gossip-container",
                folder.Path, attempt.ToString(CultureInfo.InvariantCulture), input, lease, members,
                oomScore?.ToString(CultureInfo.InvariantCulture) ?? "", LogCopier.Tee ?? "",
            },
        };
        foreach (var word in words) start.ArgumentList.Add(word);
        start.Environment.Clear();
        foreach (var (name, value) in variables) start.Environment[name] = value;
        using var process = Start(start); // it is watched by its number: the object would cost 40 kB a container
        process.StandardInput.Close();
        var isReady = await process.StandardOutput.ReadLineAsync().ConfigureAwait(false) is not null;
        var problem = isReady ? "" : (await process.StandardError.ReadToEndAsync().ConfigureAwait(false)).Trim();
        if (isReady || (!isIsolated && problem.Length == 0)) return;
        await process.WaitForExitAsync().ConfigureAwait(false);
        throw !isIsolated || process.ExitCode is StartError.NotFound or StartError.NotUsable
            ? new StartError(isIsolated ? process.ExitCode : StartError.NotUsable, problem)
            : new IOException(problem.Length > 0 ? problem : "the container exited before its command started");
    }

    static ChildProcess Start(ProcessStartInfo start)
    {
        try
        {
            return ChildProcess.Start(start);
        }
        catch (System.ComponentModel.Win32Exception fault)
        {
            throw new StartError(StartError.NotUsable, fault.Message); // too many processes, arguments too long …
        }
    }
}
