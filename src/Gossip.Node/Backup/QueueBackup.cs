using System.Runtime.CompilerServices;
using Gossip.Core.Ports;
using Gossip.Core.Queues;

namespace Gossip.Node.Backup;

/// <summary>One attempt to read all queues as of one moment, through the owners' <see cref="QueueSnapshots"/>.</summary>
sealed class QueueBackup(BackupNode node, CancellationToken cancel) : IAsyncDisposable
{
    static readonly TimeSpan RenewInterval = QueueSnapshots.Timeout / 5, EndTimeout = TimeSpan.FromSeconds(5);

    readonly string id = Guid.NewGuid().ToString("N");
    readonly List<string> queues = [];
    long renewedAt;

    /// <summary>The users' queues.</summary>
    public IEnumerable<string> Queues => queues.Where(queue => queue != ScheduleQueue.Name);

    /// <summary>An owner has changed, so what was read is incomplete.</summary>
    public bool IsLost { get; private set; }

    /// <param name="list">Asks the hosts for the names of their queues.</param>
    public async Task BeginAsync(IEnumerable<string> known, Func<Task<IEnumerable<string>>> list)
    {
        // Until its own queue has begun, a handler can pass its work on to a queue that was not known.
        for (string[] added = [ScheduleQueue.Name, .. known]; added.Length > 0;)
        {
            queues.AddRange(added);
            await CallOwnersAsync(added, QueueOperation.BeginSnapshot, cancel).ConfigureAwait(false);
            added = [.. (await list().ConfigureAwait(false)).Except(queues)];
        }
        await SealAsync().ConfigureAwait(false);
    }

    public async IAsyncEnumerable<BackupLine> ReadAsync([EnumeratorCancellation] CancellationToken stop)
    {
        foreach (var queue in queues)
            for (QueueCursor? next = QueueCursor.Start; next is { } cursor && !IsLost;)
            {
                var call = new CallQueue(queue, cursor.Call(QueueOperation.ListSnapshot) with { Id = id });
                var page = (await node.AskAsync<QueueReply>(call, $"queue {queue}", stop).ConfigureAwait(false)).Result;
                IsLost |= page.Status == QueueStatus.Lost;
                foreach (var item in page.Items)
                    yield return item.Details.Recurrence is { } schedule ? JobScheduleLine.Of(item, schedule) : ItemLine.Of(queue, item);
                next = cursor.Next(page);
                if (node.Time.GetElapsedTime(renewedAt) >= RenewInterval) await SealAsync().ConfigureAwait(false);
            }
    }

    /// <summary>An owner that does not hear of the end drops its snapshot later by itself.</summary>
    public async ValueTask DisposeAsync() => await CallOwnersAsync(queues, QueueOperation.EndSnapshot, CancellationToken.None)
        .WaitAsync(EndTimeout, node.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    Task SealAsync()
    {
        renewedAt = node.Time.GetTimestamp();
        return CallOwnersAsync(queues, QueueOperation.SealSnapshot, cancel);
    }

    Task CallOwnersAsync(IEnumerable<string> names, QueueOperation operation, CancellationToken stop) =>
        Task.WhenAll(names.Select(async queue =>
        {
            for (QueueCursor? next = QueueCursor.Start; next is { } cursor;)
            {
                var reply = await node.Ask(new CallQueue(queue, cursor.Call(operation) with { Id = id }), stop).ConfigureAwait(false);
                if (reply is QueueReply { Result: var result }) next = cursor.Next(result);
                else throw new GossipRefusedException($"queue {queue}: {((Refused)reply).Message}");
            }
        }));
}
