using System.Collections.Concurrent;
using System.Diagnostics;

namespace Gossip.Testing.Driving;

/// <summary>
/// Knows when a cluster's code has come to rest. It follows every thread pool item that the cluster or its test queues, and every item
/// that those queue in turn. A synchronization context would lose track at the first <c>Task.Run</c> or <c>ConfigureAwait(false)</c>.
/// </summary>
/// <remarks>
/// No event marks the end of an item, but the pool then resets the thread's name. So a thread has <see cref="marker"/> as its name for
/// exactly as long as it runs an item of this cluster.
/// </remarks>
sealed class PoolWork
{
    /// <summary>A thread that blocks for this long probably waits for the cluster, so the cluster stops waiting for it.</summary>
    static readonly TimeSpan BlockedAfter = TimeSpan.FromMilliseconds(250);

    /// <summary><c>Task.Wait</c> may take a queued item back and run it inline, which raises no event.</summary>
    static readonly TimeSpan InlinedAfter = TimeSpan.FromSeconds(1);

    static readonly ConcurrentDictionary<long, PoolWork> owners = [];
    static readonly AsyncLocal<PoolWork?> ofTest = new();
    [ThreadStatic] static PoolWork? ofThread;

    readonly string marker = new("gossip test".AsSpan());
    readonly Lock gate = new();
    readonly Dictionary<long, int> queued = []; // One object may be queued several times.
    readonly Dictionary<Thread, bool> running = []; // true for a thread that is known to block
    long changes;

    static PoolWork()
    {
        PoolEvents.Queued += item => (ofThread ?? ofTest.Value)?.OnQueued(item);
        PoolEvents.Dequeued += item => (ofThread = owners.GetValueOrDefault(item))?.OnDequeued(item);
    }

    /// <summary>Follows what the calling async method queues from now on, such as app code that a test unblocks.</summary>
    public void FollowCaller() => ofTest.Value = this;

    /// <summary>Follows what the calling thread queues from now on.</summary>
    public void FollowThread() => ofThread = this;

    /// <summary>Runs an action without following what it queues.</summary>
    public static void Unfollowed(Action action)
    {
        (var owner, ofThread) = (ofThread, null);
        action();
        ofThread = owner;
    }

    /// <summary>Starts a thread that is followed like a work item.</summary>
    public void StartThread(Action work)
    {
        var thread = new Thread(() =>
        {
            FollowThread();
            FollowCaller(); // for code that comes back from real I/O
            work();
        })
        { IsBackground = true, Name = marker };
        lock (gate)
        {
            thread.Start();
            running[thread] = false;
        }
    }

    /// <summary>
    /// Sets whether a thread from <see cref="StartThread"/> is at rest as soon as it blocks. A wait for the cluster cannot be told from a
    /// wait for a contended lock, so this must be true only while the thread has nothing else to do.
    /// </summary>
    public void ExpectBlocking(Thread thread, bool isExpected)
    {
        lock (gate)
        {
            if (!running.ContainsKey(thread)) return;
            running[thread] = isExpected;
            changes++;
        }
    }

    /// <summary>Waits until nothing is queued or running. False if that takes longer than the timeout, in real time.</summary>
    public bool WaitForRest(TimeSpan timeout)
    {
        if (Look() is { Queued: 0, Active: 0, Blocked: 0 }) return true;
        var started = Stopwatch.GetTimestamp();
        var (spinner, stalledSince, seen) = (default(SpinWait), started, -1L);
        for (; Stopwatch.GetElapsedTime(started) < timeout; spinner.SpinOnce(sleep1Threshold: 200))
        {
            var now = Look();
            if (now is { Queued: 0, Active: 0, Blocked: 0 }) return true;
            if (now.Active > 0 || now.Changes != seen) (stalledSince, seen) = (Stopwatch.GetTimestamp(), now.Changes);
            var stalled = Stopwatch.GetElapsedTime(stalledSince);
            if (now.Queued == 0 ? stalled > BlockedAfter : stalled > InlinedAfter && ThreadPool.PendingWorkItemCount == 0) GiveUp(seen);
        }
        return false;
    }

    (int Queued, int Active, int Blocked, long Changes) Look()
    {
        lock (gate)
        {
            var (active, blocked) = (0, 0);
            foreach (var (thread, isKnownToBlock) in running)
                if (!ReferenceEquals(thread.Name, marker) || !thread.IsAlive) running.Remove(thread);
                else if (!thread.ThreadState.HasFlag(System.Threading.ThreadState.WaitSleepJoin)) active++;
                else if (!isKnownToBlock) blocked++;
            return (queued.Count, active, blocked, changes);
        }
    }

    void GiveUp(long seen)
    {
        lock (gate)
        {
            if (changes != seen) return;
            foreach (var item in queued.Keys) owners.TryRemove(item, out _);
            queued.Clear();
            foreach (var thread in running.Keys.ToArray()) running[thread] = true;
        }
    }

    void OnQueued(long item)
    {
        lock (gate)
        {
            queued[item] = queued.GetValueOrDefault(item) + 1;
            owners[item] = this;
            changes++;
        }
    }

    void OnDequeued(long item)
    {
        Thread.CurrentThread.Name = marker;
        lock (gate)
        {
            if (queued.Remove(item, out var count) && count > 1) queued[item] = count - 1;
            else owners.TryRemove(item, out _);
            running[Thread.CurrentThread] = false;
            changes++;
        }
    }
}
