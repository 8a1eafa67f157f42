using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <summary>Which calls an owner executes while its host waits to rejoin. Callers repeat the others until the wait is over.</summary>
static class RejoinCalls
{
    public static bool MayExecute(string queue, in QueueCall call, QueueStore store, QueueRejoin rejoin, Turn turn)
    {
        if (!rejoin.IsWaiting) return false;
        switch (call.Operation)
        {
            case QueueOperation.SetSchedule:
                return true; // ScheduleMerge makes it safe, and the app's start may depend on it.
            case QueueOperation.Enqueue:
                // An old item with the id may have been cancelled since. To report a duplicate would then drop the new one.
                var ignoresEnded = call.Details.IsUniqueWhileActive;
                return store.FindOwned(call, turn.Wall)
                    .All(twin => twin.Item.Details.IsProvisional || (ignoresEnded && !twin.Item.IsActive));
            case QueueOperation.BeginSnapshot or QueueOperation.Restore:
                return false;
            default:
                // Only the missing hosts can tell that a job does not exist.
                return !rejoin.IsInShortWait(turn.Monotonic)
                    && (call.IsListing || queue == ScheduleQueue.Name || store.FindOwned(call.Id, turn.Wall).Any());
        }
    }
}
