namespace Gossip.Node.Work;

/// <summary>
/// Counts the pool threads that the app's code blocks. The runtime reports each time that a thread enters or leaves a flow with an
/// <see cref="AsyncLocal{T}"/>, so code that only awaits costs nothing.
/// </summary>
static class BlockedThreads
{
    sealed class Worker(Thread thread)
    {
        public Thread Thread => thread;

        /// <summary>The sample after which it entered the app's code; 0 while it is outside.</summary>
        public long EnteredAfter { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }
    }

    static readonly AsyncLocal<bool> IsTracked = new(OnFlowChanged);
    static readonly List<Worker> Workers = [];
    static long samples = 1;

    [ThreadStatic]
    static Worker? current;

    /// <summary>Covers the rest of the calling async method, and whatever that starts.</summary>
    public static void Track() => IsTracked.Value = true;

    /// <summary>Those that wait or sleep now, or have not left the code since the last sample, as in native I/O or a long loop.</summary>
    public static int Sample()
    {
        var previous = Interlocked.Increment(ref samples) - 1;
        lock (Workers)
            return Workers.Count(worker => worker.EnteredAfter is > 0 and var entered
                && (entered < previous || worker.Thread.ThreadState.HasFlag(ThreadState.WaitSleepJoin)));
    }

    static void OnFlowChanged(AsyncLocalValueChangedArgs<bool> change)
    {
        if (current is null)
        {
            if (!Thread.CurrentThread.IsThreadPoolThread) return;
            current = new Worker(Thread.CurrentThread);
            lock (Workers)
            {
                Workers.RemoveAll(worker => !worker.Thread.IsAlive);
                Workers.Add(current);
            }
        }
        current.EnteredAfter = change.CurrentValue ? Volatile.Read(ref samples) : 0;
    }
}
