namespace Gossip.Node.Scheduling;

/// <summary>
/// Runs the host app's rules, and what follows their awaits, off the thread pool, which a rule that blocks would starve. One free thread
/// exists while tasks wait, and a thread ends when it has been idle for a while.
/// </summary>
sealed class RuleThreads : TaskScheduler
{
    /// <summary>A rule may start tasks of its own, so the number of calls alone is no bound.</summary>
    const int MaxThreads = 512;

    static readonly TimeSpan MaxIdle = TimeSpan.FromSeconds(10);

    readonly Queue<Task> waiting = [];
    int threads, freeThreads;

    protected override void QueueTask(Task task)
    {
        lock (waiting)
        {
            waiting.Enqueue(task);
            Monitor.Pulse(waiting);
            EnsureFreeThread();
        }
    }

    /// <summary>Otherwise the pool thread that completes an awaited task would run the rest of the rule.</summary>
    protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => false;

    protected override IEnumerable<Task> GetScheduledTasks()
    {
        lock (waiting) return [.. waiting];
    }

    void EnsureFreeThread()
    {
        if (freeThreads > 0 || waiting.Count == 0 || threads == MaxThreads) return;
        new Thread(Work) { IsBackground = true, Name = "gossip rule" }.UnsafeStart();
        threads++;
        freeThreads++;
    }

    void Work()
    {
        while (Next() is { } task)
        {
            TryExecuteTask(task);
            lock (waiting) freeThreads++;
        }
    }

    /// <summary>Null if the thread is to end.</summary>
    Task? Next()
    {
        lock (waiting)
        {
            var isAwake = true;
            while (waiting.Count == 0 && isAwake) isAwake = Monitor.Wait(waiting, MaxIdle);
            freeThreads--;
            if (waiting.TryDequeue(out var task)) EnsureFreeThread();
            else threads--;
            return task;
        }
    }
}
