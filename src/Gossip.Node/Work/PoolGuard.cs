namespace Gossip.Node.Work;

/// <summary>
/// Keeps synchronous handlers from starving the thread pool, which by itself adds only a thread or two a second. While runs last and the
/// pool is busy, its minimum is raised by one thread for each. Unlike a thread for each run, that also covers code which blocks after an
/// await. There is one pool, so there is one guard for the process.
/// </summary>
static class PoolGuard
{
    const int IdleChecksBeforeExit = 100;
    static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);
    static readonly Lock Gate = new();
    static long period;
    static int runs, youngRuns;
    static bool isWatching;

    /// <summary>False if the app's runtime configuration fixes the pool's minimum.</summary>
    static readonly bool CanGrowPool = SetMinimum(Minimum());

    /// <summary>As <see cref="HostApp.Run"/>, for the app's own code.</summary>
    public static Task Run(HostApp app, Func<Task> work)
    {
        if (app.Sandbox is not null) return app.Run(work);
        if (!CanGrowPool)
            using (ExecutionContext.SuppressFlow())
                return Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default).Unwrap();

        // Counted before it is queued, because it may wait behind the runs that block.
        var began = Enter();
        return app.Run(async () =>
        {
            try
            {
                await work();
            }
            finally
            {
                Exit(began);
            }
        });
    }

    static long Enter()
    {
        lock (Gate)
        {
            runs++;
            youngRuns++;
            // A timer would need the pool.
            if (!isWatching) new Thread(Watch) { IsBackground = true, Name = "gossip pool" }.UnsafeStart();
            isWatching = true;
            return period;
        }
    }

    static void Exit(long began)
    {
        lock (Gate)
        {
            runs--;
            if (began == period) youngRuns--;
        }
    }

    static void Watch()
    {
        int ofApp = Minimum(), added = 0;
        for (var idleChecks = 0; ;)
        {
            Thread.Sleep(Interval);
            int longRuns;
            lock (Gate)
            {
                longRuns = runs - youngRuns;
                youngRuns = 0;
                period++;
                idleChecks = runs == 0 ? idleChecks + 1 : 0;
                isWatching = idleChecks < IdleChecksBeforeExit;
                if (!isWatching) return;
            }
            if (Minimum() != ofApp + added)
            {
                ofApp = Minimum(); // The app has set it meanwhile.
                added = 0;
            }
            // Runs that only await hold no thread, and get none.
            var wanted = (int)Math.Min(longRuns, BusyThreads() + ThreadPool.PendingWorkItemCount);
            if (wanted != added && SetMinimum(ofApp + wanted)) added = wanted;
        }
    }

    static int BusyThreads()
    {
        ThreadPool.GetMaxThreads(out var max, out _);
        ThreadPool.GetAvailableThreads(out var available, out _);
        return max - available;
    }

    static int Minimum()
    {
        ThreadPool.GetMinThreads(out var workers, out _);
        return workers;
    }

    static bool SetMinimum(int workers)
    {
        ThreadPool.GetMinThreads(out _, out var completionPorts);
        return ThreadPool.SetMinThreads(workers, completionPorts);
    }
}
