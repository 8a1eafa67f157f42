namespace Gossip.Node.Tests.Hosting;

public sealed class CancellationTests
{
    [Fact]
    public async Task Callbacks_run_outside_the_pool_even_while_another_blocks_or_throws()
    {
        using var log = new LogCapture();
        using CancellationTokenSource blocking = new(), throwing = new(), last = new();
        var ranOnPool = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        blocking.Token.Register(ranOnPool.Task.Wait);
        throwing.Token.Register(() => throw new InvalidDataException());
        last.Token.Register(() => ranOnPool.SetResult(Thread.CurrentThread.IsThreadPoolThread));

        Array.ForEach([blocking, throwing, last], new HostApp(log).Cancel);

        Assert.False(await ranOnPool.Task.WaitAsync(TimeSpan.FromMinutes(1)));
        await log.AwaitAsync(line => line.Exception?.InnerException is InvalidDataException);
    }
}
