using Gossip.Runtimes.Processes.Kernel;

namespace Gossip.Runtimes.Processes.Containers;

/// <summary>
/// The process that copies a program's output from a pipe to its log. If the output were the log itself, a program that opens
/// <c>/dev/stdout</c> would truncate it. The node cannot do the copying, because the program must run on while the node is down.
/// </summary>
static class LogCopier
{
    // Descriptor 3 becomes the pipe. Opening it both ways first keeps the other two opens from blocking.
    // The copier ignores signals from its fork on, so that it outlasts a signal to the whole group.
    public const string Script = """
        exec 8<>"$gossip_folder/output" 9<"$gossip_folder/output" 3>"$gossip_folder/output" 8>&-
        trap '' HUP INT QUIT TERM USR1 USR2 ALRM PIPE
        "$gossip_tee" -a "$gossip_folder/log" <&9 >/dev/null 2>&1 3>&- 9<&- &
        trap : HUP INT QUIT TERM USR1 USR2 ALRM PIPE
        echo "$!" >"$gossip_folder/copier" || exit 126
        exec 9<&-

        """;

    const int ForEveryone = 0b110_110_110; // 666

    /// <summary>Only a process that has escaped from the container keeps the pipe open for so long.</summary>
    static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Unlike <c>cat</c>, it reads on when the disk is full, so the program is not killed by SIGPIPE.</summary>
    public static readonly string? Tee = InstalledPrograms.Find("tee");

    /// <summary>Creates the pipe, runs a start that includes <see cref="Script"/>, and removes the pipe's name again.</summary>
    public static async Task WithPipeAsync(ContainerFolder folder, Func<Task> start)
    {
        File.Delete(folder.OutputPath);
        if (!Libc.MakePipe(folder.OutputPath)) throw new IOException($"cannot create the pipe {folder.OutputPath}");
        try
        {
            // A program may open /dev/stdout as another user. Others cannot enter the directory.
            if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(folder.OutputPath, (UnixFileMode)ForEveryone);
            await start().ConfigureAwait(false);
        }
        finally
        {
            File.Delete(folder.OutputPath);
        }
    }

    /// <summary>Waits until the output of a container that has ended is in its log.</summary>
    /// <param name="session">The container's, which tells the copier from a later process with the same pid.</param>
    public static async Task DrainAsync(int pid, int session, ProcessWatcher watcher)
    {
        if (ProcessTable.Find(pid) is not { IsAlive: true } copier || copier.Session != session) return;
        try
        {
            await watcher.EndOf(copier).WaitAsync(DrainTimeout).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            Libc.Signal(pid, Libc.Kill);
        }
    }
}
