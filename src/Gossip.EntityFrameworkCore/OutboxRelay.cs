using System.Threading.Channels;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.EntityFrameworkCore;

/// <summary>After each commit and poll, starts a task for each queue that has rows, so that no queue waits for another.</summary>
sealed partial class OutboxRelay(OutboxSource source, IServiceScopeFactory scopes, GossipNode node, IGossip gossip) : BackgroundService
{
    static readonly TimeSpan MaxRetryDelay = TimeSpan.FromSeconds(5);

    readonly OutboxTable table = new(source, scopes, node.App.Time);
    readonly ILogger logger = node.App.LoggerOf("Gossip.Outbox");
    readonly Channel<bool> wakeUps = Channel.CreateBounded<bool>(1);
    readonly Lock gate = new();

    /// <summary>The queues that have a task. True if rows may have arrived since its last read.</summary>
    readonly Dictionary<string, bool> hasNewRows = [];

    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        await table.CheckAsync(cancellationToken);
        if (await table.UsesHiLoAsync(cancellationToken)) LogHiLo(source.ContextType.Name);
        await base.StartAsync(cancellationToken);
    }

    protected override async Task ExecuteAsync(CancellationToken stop)
    {
        // A node that has not found its cluster yet would not know the ids that others have relayed.
        await gossip.JoinedAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!node.IsSynced || node.Current is not { } running) return; // The host is stopping.
        var mover = new JobMover(table, source.Health, node, running.Meter, logger);
        using var poll = node.App.Time.CreateTimer(_ => Wake(), null, source.PollInterval, source.PollInterval);
        // With a long poll interval, jobs and health would otherwise wait that long after a repair.
        using var retry = source.PollInterval > MaxRetryDelay
            ? node.App.Time.CreateTimer(_ => WakeAfterError(), null, MaxRetryDelay, MaxRetryDelay)
            : null;
        source.Commits.Committed += Wake;
        source.Health.SetRelaying(true);
        List<Task> tasks = [];
        try
        {
            do
            {
                tasks.RemoveAll(task => task.IsCompleted);
                foreach (var queue in await FindQueuesAsync(stop))
                    if (MarkNewRows(queue)) tasks.Add(RelayAsync(mover, queue, stop));
            }
            while (await wakeUps.Reader.ReadAsync(stop));
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The rows that are left stay for another host.
        }
        finally
        {
            source.Commits.Committed -= Wake;
            source.Health.SetRelaying(false);
            await Task.WhenAll(tasks).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    void Wake() => wakeUps.Writer.TryWrite(true);

    void WakeAfterError()
    {
        if (source.Health.HasErrors) Wake();
    }

    async Task RelayAsync(JobMover mover, string queue, CancellationToken stop)
    {
        while (TakeNewRows(queue))
        {
            if (await TryMoveAsync(mover, queue, stop)) continue;

            // Without the pause, each commit would retry a full queue.
            await Task.Delay(source.PollInterval < MaxRetryDelay ? source.PollInterval : MaxRetryDelay, node.App.Time, stop);
            MarkNewRows(queue);
        }
    }

    /// <returns>True if the queue needs a task.</returns>
    bool MarkNewRows(string queue)
    {
        lock (gate)
        {
            var isIdle = !hasNewRows.ContainsKey(queue);
            hasNewRows[queue] = true;
            return isIdle;
        }
    }

    /// <returns>False if the queue's task must end.</returns>
    bool TakeNewRows(string queue)
    {
        lock (gate)
        {
            hasNewRows.Remove(queue, out var hasAny);
            if (hasAny) hasNewRows[queue] = false;
            return hasAny;
        }
    }

    async Task<List<string>> FindQueuesAsync(CancellationToken stop)
    {
        try
        {
            var queues = await table.QueuesAsync(stop);
            source.Health.OnRead(queues);
            return queues;
        }
        catch (Exception error)
        {
            stop.ThrowIfCancellationRequested();
            LogFailed(source.ContextType.Name, error);
            source.Health.OnReadFailed(FirstLineOf(error));
            return [];
        }
    }

    async Task<bool> TryMoveAsync(JobMover mover, string queue, CancellationToken stop)
    {
        try
        {
            return await mover.MoveAsync(queue, stop);
        }
        catch (Exception error)
        {
            stop.ThrowIfCancellationRequested();
            LogFailed(source.ContextType.Name, error);
            source.Health.OnMoved(queue, FirstLineOf(error));
            return false;
        }
    }

    static string FirstLineOf(Exception error) => error.GetBaseException().Message.Split('\n')[0].TrimEnd();

    [LoggerMessage(1, LogLevel.Warning, "cannot relay the outbox of {Context}, and will retry. Is the database up, and migrated?")]
    partial void LogFailed(string context, Exception error);

    [LoggerMessage(3, LogLevel.Warning, "the outbox of {Context} uses HiLo, so jobs with one key can run out of order, and an enqueue in a "
        + "transaction fails. Make Sequence an identity column on the entity that AddGossipOutbox returns, and add a migration")]
    partial void LogHiLo(string context);
}
