using System.Diagnostics;
using System.Globalization;
using Gossip.Core.Primitives;
using Gossip.Node.Loop;

namespace Gossip.Node.Tests.Loop;

public sealed class BootClockTests
{
    [Fact]
    public void It_is_the_kernels_uptime_which_includes_sleep()
    {
        TestSystem.RequireLinux("it reads /proc/uptime");
        var before = BootClock.SinceBoot().TotalSeconds;
        var uptime = double.Parse(File.ReadAllText("/proc/uptime").Split(' ')[0], CultureInfo.InvariantCulture);

        Assert.InRange(uptime, before - 0.02, BootClock.SinceBoot().TotalSeconds);
    }

    [Fact]
    public async Task A_wait_ends_when_the_clock_has_jumped_past_its_time()
    {
        using var signal = new AutoResetEvent(false);
        var time = new SleepsOnce();

        await Task.Run(() => Clocks.WaitUntil(new Instant(TimeSpan.TicksPerHour), signal, time)).WaitAsync(TestTimeout.Hang);

        Assert.Equal(2, time.Reads);
    }

    /// <summary>A day passes after its first reading.</summary>
    sealed class SleepsOnce : TimeProvider
    {
        public int Reads { get; private set; }

        public override long GetTimestamp() => Reads++ == 0 ? 0 : 24 * 3600 * Stopwatch.Frequency;
    }
}
