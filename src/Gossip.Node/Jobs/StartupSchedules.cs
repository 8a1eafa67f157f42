using System.Collections.Concurrent;
using Gossip.Core.Primitives;
using Gossip.Core.Queues;
using Microsoft.Extensions.Logging;

namespace Gossip.Node.Jobs;

/// <summary>Keeps the schedules that an app sets while it starts from stopping that start. What takes long goes on behind it.</summary>
sealed partial class StartupSchedules(GossipNode node, ILogger logger)
{
    static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(10), RetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>By name: the last call that has returned before its schedule was stored.</summary>
    readonly ConcurrentDictionary<string, Task> pending = new(StringComparer.Ordinal);

    public bool IsStarting => node.IsHostStarting;

    /// <returns>Null if the schedule is not stored yet.</returns>
    public async Task<QueueItem?> SetAsync(string name, Func<Task<QueueItem>> store, CancellationToken cancel)
    {
        var stored = RepeatAsync(pending.GetValueOrDefault(name), store);
        // One wait is enough, however many schedules follow.
        var wait = pending.Values.Any(earlier => !earlier.IsCompleted) ? TimeSpan.Zero : MaxWait;
        try
        {
            return await stored.WaitAsync(wait, node.App.Time, cancel).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            pending[name] = stored;
            LogPending(logger, ShownText.Of(name));
            return null;
        }
    }

    /// <summary>A later call must not overtake the one that sets its schedule.</summary>
    public async Task WaitForAsync(string name, CancellationToken cancel)
    {
        if (!pending.TryGetValue(name, out var stored)) return;
        await stored.WaitAsync(QueueClient.Timeout, node.App.Time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancel.ThrowIfCancellationRequested();
        if (!stored.IsCompleted)
            throw new QueueException(QueueError.Unavailable,
                $"schedule '{ShownText.Of(name)}' is not stored yet. Check the hosts' network and disks");
    }

    async Task<QueueItem> RepeatAsync(Task? earlier, Func<Task<QueueItem>> store)
    {
        if (earlier is not null) await earlier.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        while (true)
        {
            try
            {
                return await store().ConfigureAwait(false);
            }
            catch (QueueException) when (node.IsRunning)
            {
                await Task.Delay(RetryDelay, node.App.Time).ConfigureAwait(false);
            }
        }
    }

    [LoggerMessage(130, LogLevel.Warning,
        "schedule '{Name}' is not stored yet. The app starts anyway, and this host keeps trying. Check the hosts' network and disks")]
    static partial void LogPending(ILogger logger, string name);
}
