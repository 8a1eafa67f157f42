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

    [Fact]
    public async Task A_disposed_source_does_not_keep_later_tokens_from_being_cancelled()
    {
        using var log = new LogCapture();
        using CancellationTokenSource disposed = new(), last = new();
        var cancelled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        last.Token.Register(cancelled.SetResult);
        disposed.Dispose();

        Array.ForEach([disposed, last], new HostApp(log).Cancel);

        await cancelled.Task.WaitAsync(TimeSpan.FromMinutes(1));
        await log.AwaitAsync(line => line.Exception is ObjectDisposedException);
    }
}
