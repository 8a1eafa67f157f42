using System.Collections.Concurrent;

namespace Gossip.Images.Tests;

/// <summary>A clock that a test moves. Waits end at once and are recorded, except those of one length, which the test ends.</summary>
sealed class FastTime(TimeSpan held) : TimeProvider
{
    readonly ConcurrentDictionary<HeldTimer, bool> timers = [];

    public DateTimeOffset Now { get; set; } = DateTimeOffset.UtcNow;
    public ConcurrentQueue<TimeSpan> Waits { get; } = [];
    public int HeldTimers => timers.Count;

    public override DateTimeOffset GetUtcNow() => Now;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        if (dueTime != held && dueTime != Timeout.InfiniteTimeSpan)
        {
            Waits.Enqueue(dueTime);
            return System.CreateTimer(callback, state, TimeSpan.Zero, period);
        }
        var timer = new HeldTimer(timers, () => callback(state));
        timer.Change(dueTime, period);
        return timer;
    }

    public void FireHeldTimers()
    {
        foreach (var timer in timers.Keys) timer.Fire();
    }

    public static async Task UntilAsync(Func<bool> condition)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        while (!condition()) await Task.Delay(2, timeout.Token);
    }

    sealed class HeldTimer(ConcurrentDictionary<HeldTimer, bool> armed, Action callback) : ITimer
    {
        public void Fire()
        {
            if (armed.TryRemove(this, out _)) callback();
        }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            if (dueTime == Timeout.InfiniteTimeSpan) Dispose();
            else armed[this] = true;
            return true;
        }

        public void Dispose() => armed.TryRemove(this, out _);

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
