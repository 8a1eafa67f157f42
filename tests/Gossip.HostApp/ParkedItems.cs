namespace Gossip.HostApp;

/// <summary>Items that stay where they are: waiting ones without a handler, delayed ones, and dead letters.</summary>
static class ParkedItems
{
    public const string Failing = "failing";

    const string Unserved = "unserved";

    public static async Task AddAsync(IGossipQueues queues, int count)
    {
        await Task.WhenAll(Enumerable.Range(0, count).Select(async item =>
        {
            await queues.EnqueueAsync(Unserved, item, new EnqueueOptions { Id = $"waiting-{item}" });
            await queues.EnqueueAsync(Failing, item, new EnqueueOptions { Id = $"delayed-{item}", Delay = TimeSpan.FromHours(1) });
            Task dead = (await queues.EnqueueAsync(Failing, item)).WaitAsync();
            await dead.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }));
        Console.WriteLine($"parked {count}");
    }

    /// <summary>Only an item that still waits can be cancelled.</summary>
    public static async Task CountAsync(IGossipQueues queues, int count)
    {
        var dead = await queues.GetDeadLettersAsync(Failing).Select(letter => letter.Json).Distinct().CountAsync();
        Console.WriteLine($"counted {await CancelAsync(Unserved, "waiting")} {await CancelAsync(Failing, "delayed")} {dead}");

        async Task<int> CancelAsync(string queue, string prefix) =>
            (await Task.WhenAll(Enumerable.Range(0, count).Select(item => queues.CancelAsync(queue, $"{prefix}-{item}"))))
                .Count(was => was);
    }
}
