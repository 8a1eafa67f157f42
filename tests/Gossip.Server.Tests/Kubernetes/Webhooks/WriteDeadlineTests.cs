using Gossip.Kubernetes.Cel;
using Gossip.Kubernetes.Webhooks;

namespace Gossip.Kubernetes.Tests.Webhooks;

public sealed class WriteDeadlineTests
{
    const string Fits = "fits";

    [Theory]
    [InlineData(10 << 20, Fits)]
    [InlineData(90 << 20, Fits)]
    [InlineData(97 << 20, Meter.TooLarge)]
    public async Task An_evaluation_gets_more_memory_up_to_the_limit(int bytes, string expected) =>
        Assert.Equal(expected, await new WriteDeadline().RunAsync(meter => Need(bytes, meter), TestContext.Current.CancellationToken));

    [Fact]
    public async Task Costly_evaluations_take_turns_off_the_thread_pool_and_cheap_ones_do_not_wait()
    {
        var ct = TestContext.Current.CancellationToken;
        var holding = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var release = new ManualResetEventSlim();
        using var leaving = new CancellationTokenSource();
        var first = new WriteDeadline().RunAsync(Hold, ct).AsTask();
        Assert.False(await holding.Task);

        var second = new WriteDeadline().RunAsync(meter => Need(90 << 20, meter), leaving.Token).AsTask();
        Assert.Equal(Fits, await new WriteDeadline().RunAsync(meter => Need(1 << 20, meter), ct));
        Assert.Equal(Fits, await new WriteDeadline().RunAsync(meter => Need(10 << 20, meter), ct));
        await leaving.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => second);
        release.Set();
        Assert.Equal(Fits, await first);

        string Hold(Meter meter)
        {
            if (Need(90 << 20, meter) is not Fits and var problem) return problem;
            holding.SetResult(Thread.CurrentThread.IsThreadPoolThread);
            release.Wait(ct);
            return Fits;
        }
    }

    [Fact]
    public async Task A_rule_that_never_ends_uses_up_the_time_of_its_write_but_a_quick_one_still_runs()
    {
        var ct = TestContext.Current.CancellationToken;
        var deadline = new WriteDeadline();

        Assert.Equal(Meter.TooSlow, await deadline.RunAsync(Spin, ct));
        Assert.Equal(Fits, await deadline.RunAsync(meter => Need(1, meter), ct));
        Assert.Equal(Meter.TooSlow, await deadline.RunAsync(meter => Need(10 << 20, meter), ct));

        static string Spin(Meter meter)
        {
            while (!meter.IsExceeded()) Thread.SpinWait(100);
            return meter.Problem!;
        }
    }

    static string Need(long bytes, Meter meter)
    {
        try
        {
            meter.Check(bytes);
            return Fits;
        }
        catch (LimitExceededException)
        {
            return meter.Problem!;
        }
    }
}
