using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Runtimes.Pods;
using Gossip.Runtimes.Processes.Isolation;
using Gossip.Runtimes.Processes.Kernel;
using Gossip.Runtimes.Processes.Logs;

namespace Gossip.Runtimes.Processes.Containers;

/// <summary>One attempt of one container: its first process (the shell, which leads the session) and all that came of it.</summary>
/// <param name="first">Null when it was already gone as we looked.</param>
/// <param name="group">Null for a plain process.</param>
/// <param name="log">Null for one that had ended before this life of the node began.</param>
sealed class ContainerProcess(
    ContainerSpec spec, int attempt, WallTime startedAt, ContainerFolder folder, ProcessStat? first, Cgroup? group, ContainerLog? log)
{
    /// <summary>Of one whose shell could not write its code down: it was killed itself.</summary>
    const int KilledCode = 128 + Libc.Kill;

    static readonly TimeSpan CommandPollInterval = TimeSpan.FromMilliseconds(5);

    readonly TaskCompletionSource reported = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly int copier = folder.ReadCopier();

    public string Name => spec.Name;
    public int Attempt => attempt;
    public string Id => FormattableString.Invariant($"{(Image is null ? RuntimeNames.Process : RuntimeNames.Oci)}://{first?.Pid}");
    public WallTime StartedAt => startedAt;
    public ContainerFolder Folder => folder;

    /// <summary>Null for a program of the machine.</summary>
    public ImageProcess? Image { get; init; }

    /// <summary>Its first process, while it runs.</summary>
    public ProcessStat? First => Exit is null ? first : null;

    /// <summary>Null for a plain process.</summary>
    public Cgroup? Group => group;

    /// <summary>The kernel killed it for want of memory.</summary>
    public bool IsOutOfMemory => Exit?.Code == KilledCode && group?.OutOfMemoryKills > 0;

    /// <summary>What it says, while it runs and is watched.</summary>
    public ContainerLog? Log => log;

    /// <summary>How it ended; null while it runs. Set before <see cref="Reported"/> completes.</summary>
    public RecordedExit? Exit { get; private set; }

    /// <summary>Why it ended, in its own words; empty when it has none, or still runs.</summary>
    public string LastWords
    {
        get
        {
            if (Exit is not { } exit) return "";
            var said = group is null ? PlainContainer.LastWords(spec, folder, startedAt) : MessageFile.ReadEnd(MessageFile.In(folder.Path));
            return said.Length == 0 && exit.Code != 0 && spec.LogIsMessage ? MessageFile.ReadEnd(folder.LogPath) : said;
        }
    }

    /// <summary>Completes when the end was reported.</summary>
    public Task Reported => reported.Task;

    /// <summary>Sends the stop signal to the command alone, which stops its workers in its own order.</summary>
    /// <remarks>A container counts as started a moment before its command exists, so this may have to wait for it.</remarks>
    public async Task TerminateAsync(CancellationToken cancel)
    {
        while (Exit is null)
        {
            if ((Image is null ? FindCommand() : Image.Find()) is { } command)
            {
                Libc.Signal(command.Pid, Libc.NumberOf(Image?.StopSignal ?? spec.StopSignal));
                return;
            }
            await Task.Delay(CommandPollInterval, cancel).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// The oldest child of the container's shell that runs another program. The shell's other children are copies of itself, such as a
    /// singleton's guard, the log's copier, and orphans of the command. This also works for containers of earlier releases.
    /// </summary>
    ProcessStat? FindCommand()
    {
        if ((group is not null ? group.First : SessionStillOurs() ? first!.Value.Pid : null) is not { } shell) return null;
        var script = ProcessTable.CommandLine(shell);
        return ProcessTable.Oldest(
            ProcessTable.Children(shell).Where(child => child.Pid != copier && ProcessTable.CommandLine(child.Pid) != script));
    }

    /// <summary>Waits for the command's end, then for the end of all that it left behind: nothing outlives a container.</summary>
    public async Task<RecordedExit> EndAsync(ProcessWatcher watcher, LogWatcher logs, LeftoverCheck leftovers)
    {
        if (Image is { SharesPids: true })
        {
            // runc waits for the end of the output, which the program's children keep open.
            if (Image.Find() is { } program)
                await Task.WhenAny(watcher.EndOf(program), watcher.EndOf(first!.Value)).Unwrap().ConfigureAwait(false);
            await KillAsync(watcher).ConfigureAwait(false);
        }
        if (first is { } leader) await watcher.EndOf(leader).ConfigureAwait(false);
        var mayHaveLeftovers = group is not null || first is null
            || await leftovers.AreAnyAsync(first.Value, folder.Path, copier).ConfigureAwait(false);
        if (mayHaveLeftovers) await KillAsync(watcher).ConfigureAwait(false);
        if (first is { } shell) await LogCopier.DrainAsync(copier, shell.Pid, watcher).ConfigureAwait(false);
        if (log is not null) logs.Remove(log);
        return Exit = folder.ReadExit() ?? new RecordedExit(KilledCode, new WallTime(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()));
    }

    public void MarkReported() => reported.TrySetResult();

    /// <summary>All living processes that came of it.</summary>
    public List<ProcessStat> Family() =>
        ProcessTable.Members(SessionStillOurs() ? first!.Value.Pid : 0, $"{PodEnvironment.Mark}={folder.Path}");

    /// <summary>Kills whatever is in its session or carries its mark, and waits until it is gone. Also what is forked meanwhile.</summary>
    /// <remarks>The log's copier is spared, and ends by itself once it has copied the rest.</remarks>
    /// <returns>False when something could not be killed in time.</returns>
    public Task<bool> KillAsync(ProcessWatcher watcher) => group is not null
        ? group.KillAsync()
        : Kernel.Family.KillAsync(watcher, SessionStillOurs() ? first!.Value.Pid : 0, folder.Path, spared: copier);

    /// <summary>
    /// A session keeps its number as long as it has members: if the number now names another process, then ours is
    /// empty, and that one's session is none of our business.
    /// </summary>
    bool SessionStillOurs() =>
        first is { } leader && (ProcessTable.Find(leader.Pid) is not { } found || found.StartTime == leader.StartTime);
}
