using Gossip.Core.Primitives;
using Gossip.Node.Scheduling;

namespace Gossip.Node.Tests.Scheduling;

public sealed class RuleCallerTests
{
    static PodId Pod(int number) => new(new Uid(1, (ulong)number), 0, 1);

    [Fact]
    public async Task Rules_that_block_run_at_once_and_off_the_thread_pool_also_after_an_await()
    {
        const int Calls = 40;
        var caller = new RuleCaller("rule", TimeSpan.FromMinutes(1), Calls, new HostApp(), new RuleThreads());
        using var all = new Barrier(Calls);

        var results = await Task.WhenAll(Enumerable.Range(0, Calls).Select(number => caller.CallAsync(Pod(number), async cancel =>
        {
            await Task.Delay(1, cancel);
            all.SignalAndWait(cancel);
            return Thread.CurrentThread.IsThreadPoolThread;
        }, default)));

        Assert.All(results, result => Assert.Equal(new RuleResult<bool>(false), result));
    }

    [Fact]
    public async Task Calls_that_ignore_their_timeout_do_not_pile_up()
    {
        var caller = new RuleCaller("rule", TimeSpan.FromMilliseconds(1), maxOverdue: 3, new HostApp(), new RuleThreads());
        var never = new TaskCompletionSource<int>();
        List<string> faults = [];

        for (var number = 0; number < 5; number++) faults.Add((await caller.CallAsync(Pod(number), _ => never.Task, default)).Fault);

        Assert.All(faults[..3], fault => Assert.Equal("rule took longer than 1 ms", fault));
        Assert.All(faults[3..], fault => Assert.StartsWith("rule has not returned for", fault));
    }
}
