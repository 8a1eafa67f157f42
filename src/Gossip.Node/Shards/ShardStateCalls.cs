using Gossip.Core.Ports;

namespace Gossip.Node.Shards;

/// <summary>Holds back the calls of one run on its state until the count is checked, and keeps their order. Thread-safe.</summary>
sealed class ShardStateCalls(ShardCountCheck count, Func<Request, CancellationToken, Task<Reply>> ask)
{
    readonly Lock gate = new();

    /// <summary>Completes when the last call that was held back has been passed on.</summary>
    Task held = Task.CompletedTask;

    volatile bool isChecked;

    public Task<Reply> AskAsync(Request call, CancellationToken cancel)
    {
        lock (gate)
        {
            if (isChecked && held.IsCompleted) return ask(call, cancel);
            var passed = PassOnAsync(held, call, cancel);
            held = passed;
            return passed.Unwrap();
        }
    }

    async Task<Task<Reply>> PassOnAsync(Task earlier, Request call, CancellationToken cancel)
    {
        await earlier.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!isChecked && await count.ClaimAsync(cancel).ConfigureAwait(false) is { } failure) return Task.FromResult(failure);
        isChecked = true;
        return ask(call, cancel);
    }
}
