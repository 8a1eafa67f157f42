namespace Gossip.Node.Loop;

/// <summary>The cluster's time of day, for code outside the event loop. Until the node runs, it is the machine's.</summary>
sealed class ClusterTime(Func<NodeLoop?> running) : TimeProvider
{
    static readonly long MaxMilliseconds = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    TimeProvider Machine => running()?.Time ?? System;

    public override long TimestampFrequency => Machine.TimestampFrequency;

    public override long GetTimestamp() => Machine.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        Machine.CreateTimer(callback, state, dueTime, period);

    public override DateTimeOffset GetUtcNow()
    {
        if (running() is not { } loop) return System.GetUtcNow();
        var now = loop.ClockOffset.Apply(Clocks.Read(loop.Time));
        return DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(now.Wall.UnixMilliseconds, 0, MaxMilliseconds));
    }
}
