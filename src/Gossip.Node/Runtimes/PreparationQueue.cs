using Gossip.Core.Primitives;

namespace Gossip.Node.Runtimes;

/// <summary>
/// Lets the pods that are to be prepared into the thread pool's queue one at a time, with namespaces taking turns. The pool also serves
/// the API and the streams, which would otherwise wait behind a whole burst. It does not limit how many run at once. Thread-safe.
/// </summary>
sealed class PreparationQueue
{
    readonly FairQueue<TaskCompletionSource> waiting = new(itemsPerTurn: 1);
    bool isTaken;

    public async Task WaitAsync(string @namespace)
    {
        var turn = new TaskCompletionSource();
        lock (waiting)
        {
            if (isTaken) waiting.Enqueue(@namespace, turn);
            else turn.SetResult();
            isTaken = true;
        }
        await turn.Task.ConfigureAwait(false);
        await Task.Yield(); // to the end of the pool's global queue

        TaskCompletionSource? next;
        lock (waiting)
        {
            isTaken = waiting.Count > 0;
            next = isTaken ? waiting.Dequeue() : null;
        }
        next?.SetResult();
    }
}
