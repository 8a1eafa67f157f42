namespace Gossip.Node.Work;

/// <summary>
/// Keeps synchronous handlers from starving the thread pool, which by itself adds only a thread or two a second. While runs last and the
/// pool is busy, its minimum is raised by one thread for each. Unlike a thread for each run, that also covers code which blocks after an
/// await. There is one pool, so there is one guard for the process.
/// </summary>
static class PoolGuard
{
    const int IdleChecksBeforeExit = 100;

    /// <summary>Per check, so up to 640 threads a second.</summary>
    const int MaxSpareThreads = 32;

    static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);
    static readonly Lock Gate = new();
    static long period;
    static int runs, youngRuns, lastingRuns;
    static bool isWatching;

    /// <summary>False if the app's runtime configuration fixes the pool's minimum.</summary>
    static readonly bool CanGrowPool = SetMinimum(Minimum());

    /// <summary>As <see cref="HostApp.Run"/>, for a job or a tick.</summary>
    public static Task Run(HostApp app, Func<Task> work)
    {
        if (app.Sandbox is not null) return app.Run(work);
        if (!CanGrowPool)
            using (ExecutionContext.SuppressFlow()) return OnOwnThread(work);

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

    /// <summary>
    /// Calls the code of a singleton, shard, workload or instance. Thousands of those may await for months, and a burst of requests must
    /// not start a thread for each. So they count only while they are seen to block.
    /// </summary>
    public static Task CallLasting(HostApp app, Func<Task> code) =>
        app.Sandbox is not null ? code() : CanGrowPool ? TrackAsync(code) : OnOwnThread(code);

    static async Task TrackAsync(Func<Task> code)
    {
        lock (Gate)
        {
            lastingRuns++;
            StartWatching();
        }
        try
        {
            BlockedThreads.Track();
            await code();
        }
        finally
        {
            lock (Gate) lastingRuns--;
        }
    }

    static Task OnOwnThread(Func<Task> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default).Unwrap();

    static void StartWatching()
    {
        // A timer would need the pool.
        if (!isWatching) new Thread(Watch) { IsBackground = true, Name = "gossip pool" }.UnsafeStart();
        isWatching = true;
    }

    static long Enter()
    {
        lock (Gate)
        {
            runs++;
            youngRuns++;
            StartWatching();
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
            int longRuns, lasting;
            lock (Gate)
            {
                longRuns = runs - youngRuns;
                lasting = lastingRuns;
                youngRuns = 0;
                period++;
                idleChecks = runs + lasting == 0 ? idleChecks + 1 : 0;
                isWatching = idleChecks < IdleChecksBeforeExit;
                if (!isWatching) return;
            }
            if (Minimum() != ofApp + added)
            {
                ofApp = Minimum(); // The app has set it meanwhile.
                added = 0;
            }
            // Runs that only await hold no thread, and get none.
            var wanted = (int)Math.Min(longRuns, BusyThreads() + ThreadPool.PendingWorkItemCount) + ThreadsFor(lasting);
            if (wanted != added && SetMinimum(ofApp + wanted)) added = wanted;
        }
    }

    static int ThreadsFor(int lasting)
    {
        // One run of Parallel.For would take every thread that it is given.
        var blocked = Math.Min(lasting, BlockedThreads.Sample());
        // The work that waits behind them may block too.
        return blocked + (int)Math.Min(ThreadPool.PendingWorkItemCount, Math.Min(3 * blocked, MaxSpareThreads));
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
