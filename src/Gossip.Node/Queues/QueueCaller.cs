using Gossip.Core.Ports;
using Gossip.Core.Queues;

namespace Gossip.Node.Queues;

/// <summary>Makes calls on queues through a node.</summary>
sealed class QueueCaller(Func<Request, CancellationToken, Task<Reply>> ask)
{
    int watches;

    /// <summary>Whether the app waits for an item to end.</summary>
    public bool HasWatches => Volatile.Read(ref watches) > 0;

    public Task<Reply> AskAsync(Request request, CancellationToken cancel) => ask(request, cancel);

    /// <exception cref="QueueException">No response came.</exception>
    public async Task<QueueReply> CallAsync(CallQueue request, CancellationToken cancel)
    {
        cancel.ThrowIfCancellationRequested();
        if (request.Call.IsWatch) Interlocked.Increment(ref watches);
        try
        {
            var reply = await ask(request, cancel).ConfigureAwait(false);
            return reply as QueueReply ?? throw Unavailable(request.Queue, ((Refused)reply).Message);
        }
        catch (OperationCanceledException)
        {
            _ = ask(new AbandonCall(request), CancellationToken.None);
            throw;
        }
        finally
        {
            if (request.Call.IsWatch) Interlocked.Decrement(ref watches);
        }
    }

    public static QueueException Unavailable(string queue, string why) =>
        new(QueueError.Unavailable, queue == ScheduleQueue.Name ? $"schedules: {why}" : $"queue {queue}: {why}");

    /// <summary>For an enqueue that stored nothing.</summary>
    public static QueueException Rejection(string queue, QueueResult result) =>
        new(result.Status == QueueStatus.TooFewCopies ? QueueError.Unavailable : QueueError.Full, result.Explain(queue));
}
