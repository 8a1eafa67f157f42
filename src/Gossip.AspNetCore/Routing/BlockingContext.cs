using System.Threading.Channels;

namespace Gossip.AspNetCore;

/// <summary>Runs the app's async code on a thread that waits for it, so that the code can take the locks which that thread holds.</summary>
sealed class BlockingContext : SynchronizationContext
{
    readonly Channel<Action> work = Channel.CreateUnbounded<Action>();

    public static void Run(Func<Task> code)
    {
        var previous = Current;
        var context = new BlockingContext();
        SetSynchronizationContext(context);
        try
        {
            code().ContinueWith(_ => context.work.Writer.Complete(), TaskScheduler.Default);
            foreach (var next in context.work.Reader.ReadAllAsync().ToBlockingEnumerable()) next();
        }
        finally
        {
            SetSynchronizationContext(previous);
        }
    }

    public override void Post(SendOrPostCallback d, object? state)
    {
        if (!work.Writer.TryWrite(() => d(state))) base.Post(d, state);
    }
}
