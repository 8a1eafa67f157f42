using Gossip.Node.Work;

namespace Gossip.Kubernetes.Cel;

/// <summary>
/// Bounds the time and memory of users' rules and patterns. It measures both, so no function has to know its own price: a loop only has
/// to call <see cref="Check"/>. Both are counted by thread, so a meter stays on the thread that made it.
/// </summary>
sealed class Meter(TimeSpan time, long bytes, CancellationToken ct)
{
    public const string TooSlow = "the rules of this write exceeded their time limit of 2.5 s: use simpler rules or a smaller object",
        TooLarge = "a rule exceeded its memory limit of 96 MiB: use a simpler rule or a smaller object";

    public const long MaxBytes = 96 << 20;

    public static readonly TimeSpan MaxTime = TimeSpan.FromSeconds(2.5);

    readonly TimeSpan started = ThreadClock.CpuTime();

    /// <summary>The time cannot be up before this tick. That clock is much cheaper to read.</summary>
    long due = Environment.TickCount64 + (long)time.TotalMilliseconds;

    /// <summary>The thread's count of allocated bytes at which <see cref="Held"/> is zero.</summary>
    long origin = GC.GetAllocatedBytesForCurrentThread();

    /// <summary>The bytes of results that outlive their expressions.</summary>
    long kept;

    /// <summary>The limit that was exceeded. Every later check fails too.</summary>
    public string? Problem { get; private set; }

    /// <summary>CPU time, so that neither a busy machine nor other requests make a good rule fail.</summary>
    public TimeSpan Elapsed => ThreadClock.CpuTime() - started;

    /// <summary>The bytes that were allocated and not released: at least what the current expression can still reach.</summary>
    public long Held => GC.GetAllocatedBytesForCurrentThread() - origin;

    /// <summary>The most bytes that a check has seen.</summary>
    public long Peak { get; private set; }

    /// <summary>Whether a limit is exceeded, for loops that are not inside an expression.</summary>
    /// <exception cref="OperationCanceledException"/>
    public bool IsExceeded()
    {
        ct.ThrowIfCancellationRequested();
        if (Problem is null && Environment.TickCount64 >= due) CheckTime();
        return Problem is not null;
    }

    /// <param name="moreBytes">What the caller is about to allocate.</param>
    /// <exception cref="LimitExceededException"/>
    /// <exception cref="OperationCanceledException"/>
    public void Check(long moreBytes = 0)
    {
        if (!HasRoom(moreBytes)) throw new LimitExceededException();
    }

    /// <summary>As <see cref="Check"/>, with false for a limit that is exceeded.</summary>
    public bool HasRoom(long moreBytes)
    {
        var used = kept + Held;
        Peak = Math.Max(Peak, used);
        if (!IsExceeded() && used + moreBytes > bytes) Problem = TooLarge;
        return Problem is null;
    }

    /// <summary>Declares that all but so many bytes are garbage.</summary>
    public void ReleaseTo(long held) => origin = Math.Max(origin, GC.GetAllocatedBytesForCurrentThread() - held);

    /// <summary>Evaluates an expression in the middle of another, and counts its result from then on.</summary>
    public object Keep(Func<object> evaluate)
    {
        var outer = Held;
        kept += outer;
        var result = evaluate();
        kept += Held - outer;
        origin = GC.GetAllocatedBytesForCurrentThread() - outer;
        return result;
    }

    void CheckTime()
    {
        var left = time - Elapsed;
        if (left <= TimeSpan.Zero) Problem = TooSlow;
        else due = Environment.TickCount64 + (long)Math.Ceiling(left.TotalMilliseconds);
    }
}

/// <summary>An evaluation has exceeded its cost, its time or its memory.</summary>
sealed class LimitExceededException : Exception;
