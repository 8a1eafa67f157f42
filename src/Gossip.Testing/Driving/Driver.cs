using System.Collections.Concurrent;
using System.Diagnostics;
using Gossip.Testing.Machines;

namespace Gossip.Testing.Driving;

/// <summary>
/// The thread that runs a cluster: its event loops, its network, its timers and the test's commands. Between commands it still does the
/// work that takes no time, so a test can await a call that needs only messages.
/// </summary>
sealed class Driver
{
    /// <summary>In real time. Code that is busy for this long while the clock stands still will probably never rest.</summary>
    public static readonly TimeSpan RestTimeout = TimeSpan.FromMinutes(1);

    readonly ConcurrentQueue<Action> commands = [];
    readonly AutoResetEvent bell = new(false);
    readonly Lock gate = new();
    readonly Thread thread;
    bool hasEnded;

    public Driver(DateTimeOffset start)
    {
        Clock = new FakeClock(start);
        Network = new MemoryNetwork(Wake);
        thread = new Thread(Run) { IsBackground = true, Name = "gossip test cluster" };
        thread.UnsafeStart();
    }

    public FakeClock Clock { get; }
    public MemoryNetwork Network { get; }
    public PoolWork Pool { get; } = new();

    /// <summary>Only for this thread.</summary>
    public List<Sandbox> Sandboxes { get; } = [];

    /// <summary>Counts the times that a timer on the wall clock gave a node work.</summary>
    public long CallsFromTimers { get; private set; }

    public void Wake()
    {
        if (Thread.CurrentThread != thread) bell.Set();
    }

    /// <summary>Runs a command on this thread, after the earlier ones. The cluster is at rest before and after it.</summary>
    public Task RunAsync(Action command, bool isLast = false)
    {
        // A test whose helper started the cluster is not followed yet, and the clock would run ahead of what it queues next.
        Pool.FollowCaller();
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (gate)
        {
            ObjectDisposedException.ThrowIf(hasEnded, typeof(TestCluster));
            hasEnded = isLast;
            commands.Enqueue(() =>
            {
                try
                {
                    PoolEvents.Enable();
                    Settle();
                    command();
                    Settle();
                    PoolWork.Unfollowed(done.SetResult);
                }
                catch (Exception error)
                {
                    PoolWork.Unfollowed(() => done.SetException(error));
                }
            });
        }
        bell.Set();
        return done.Task;
    }

    /// <summary>Does everything that can happen without time passing, one step at a time.</summary>
    /// <exception cref="TimeoutException">There is no end to it.</exception>
    public void Settle()
    {
        var started = Stopwatch.GetTimestamp();
        for (var isAfterTimer = false; Pool.WaitForRest(RestTimeout) && Stopwatch.GetElapsedTime(started) < RestTimeout;)
        {
            if (StepOne())
            {
                if (isAfterTimer) CallsFromTimers++;
                isAfterTimer = false;
            }
            else if (Network.DeliverOne() || FireOne(static sandbox => sandbox.ProtocolTimers)) isAfterTimer = false;
            else if (FireOne(static sandbox => sandbox.WallTimers)) isAfterTimer = true;
            else return;
        }
        throw new TimeoutException(
            $"The cluster's clock cannot move, because the app's code has been busy for {RestTimeout.TotalSeconds} s of real time. "
            + "Look for a loop that never waits, and let it await a delay of the injected TimeProvider.");
    }

    /// <summary>Waits in real time, with the clock standing still. False after the timeout.</summary>
    public bool WaitUntil(Func<bool> condition, TimeSpan timeout)
    {
        for (var started = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(started) < timeout; bell.WaitOne(1))
        {
            Settle();
            if (condition()) return true;
        }
        return condition();
    }

    bool StepOne()
    {
        foreach (var sandbox in Sandboxes)
            if (!sandbox.IsFrozen && sandbox.Step(Clock.Protocol))
                return true;
        return false;
    }

    bool FireOne(Func<Sandbox, FakeTimers> timersOf)
    {
        foreach (var sandbox in Sandboxes)
            if (!sandbox.IsFrozen && timersOf(sandbox).FireOne())
                return true;
        return false;
    }

    void Run()
    {
        Pool.FollowThread();
        while (true)
        {
            bell.WaitOne();
            while (commands.TryDequeue(out var command)) command();
            lock (gate)
                if (hasEnded && commands.IsEmpty)
                    return;
            try
            {
                Settle();
            }
            catch (TimeoutException)
            {
                // The test's next command runs into the same code, and reports it.
            }
        }
    }
}
