namespace Gossip.Core.Queues;

/// <summary>When an id is taken. That follows from the states of its items, so there is no lock that a crash could leave behind.</summary>
static class UniqueIds
{
    /// <summary>Whether the item makes a new one with its id and these details a duplicate.</summary>
    public static bool Suppresses(QueueItem item, JobDetails added) => added.IsUniqueWhileActive
        ? item.IsActive
        : item.State is not (ItemState.Cancelled or ItemState.Deleted);

    /// <summary>The same for an enqueue or a restore. A backup can have several dead letters and a unique job with one id.</summary>
    public static bool Suppresses(QueueItem item, in QueueCall call)
    {
        var isIdReused = item.Details.IsUniqueWhileActive || call.Details.IsUniqueWhileActive;
        if (call.Operation != QueueOperation.Restore || !isIdReused) return Suppresses(item, call.Details);
        return item.EnqueuedBy == call.EnqueuedBy ? Suppresses(item, JobDetails.None) : item.IsActive && !call.IsDead;
    }

    /// <summary>Whether this very call has added the item. A restored unique job has the ticket of its first enqueue.</summary>
    public static bool IsRepeat(QueueItem item, in QueueCall call) =>
        call.RestoresUniqueJob ? item.ChangedBy == call.Ticket : item.EnqueuedBy == call.EnqueuedBy;
}
