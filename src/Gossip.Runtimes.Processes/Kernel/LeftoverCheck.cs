using System.Diagnostics;
using Gossip.Runtimes.Processes.Containers;

namespace Gossip.Runtimes.Processes.Kernel;

/// <summary>
/// Finds out whether a plain container that has ended has left processes behind. That takes a pass over all of /proc, which costs more than
/// a short program's whole run. So the containers that end together share a pass, and passes leave most of the time to other work.
/// </summary>
/// <remarks>Thread-safe.</remarks>
sealed class LeftoverCheck
{
    /// <summary>Passes take at most a twentieth of one processor.</summary>
    const int RestFactor = 20;

    static readonly TimeSpan MaxRest = TimeSpan.FromMilliseconds(100);

    readonly Lock gate = new();
    TaskCompletionSource<List<(ProcessStat Process, string? Mark)>>? next;
    ulong oldestStart = ulong.MaxValue;
    bool isRunning;

    /// <param name="leader">The container's first process. Only later ones can have come of it.</param>
    /// <param name="folder">The container's.</param>
    /// <param name="copier">The pid of the log's copier, which ends by itself.</param>
    public async Task<bool> AreAnyAsync(ProcessStat leader, string folder, int copier)
    {
        var processes = await NextPassAsync(leader.StartTime).ConfigureAwait(false);
        return processes.Exists(one => one.Process.Pid != copier
            && (one.Process.Session == leader.Pid || one.Mark?.StartsWith(folder, StringComparison.Ordinal) == true));
    }

    /// <summary>A pass that has begun may have missed a process that was forked since, so the caller gets the next.</summary>
    Task<List<(ProcessStat Process, string? Mark)>> NextPassAsync(ulong startTime)
    {
        lock (gate)
        {
            next ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
            oldestStart = Math.Min(oldestStart, startTime);
            if (!isRunning) _ = Task.Run(RunAsync);
            isRunning = true;
            return next.Task;
        }
    }

    async Task RunAsync()
    {
        while (true)
        {
            TaskCompletionSource<List<(ProcessStat, string?)>>? pass;
            ulong since;
            lock (gate)
            {
                pass = next;
                since = oldestStart;
                next = null;
                oldestStart = ulong.MaxValue;
                isRunning = pass is not null;
            }
            if (pass is null) return;

            var began = Stopwatch.GetTimestamp();
            var scan = Task.Run(() => ProcessTable.WithVariable(PodEnvironment.Mark, since));
            await ((Task)scan).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            pass.SetFromTask(scan);
            var rest = Stopwatch.GetElapsedTime(began) * RestFactor;
            await Task.Delay(rest < MaxRest ? rest : MaxRest).ConfigureAwait(false);
        }
    }
}
