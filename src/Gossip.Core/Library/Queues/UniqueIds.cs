using Gossip.Core.Primitives;

namespace Gossip.Core.Queues;

/// <summary>When an id is taken. That follows from the states of its items, so there is no lock that a crash could leave behind.</summary>
static class UniqueIds
{
    /// <summary>Whether the item makes a new one with its id and these details a duplicate.</summary>
    public static bool Suppresses(QueueItem item, JobDetails added) => added.IsUniqueWhileActive
        ? item.State is ItemState.Waiting or ItemState.Running
        : item.State is not (ItemState.Cancelled or ItemState.Deleted);

    /// <summary>Retries and restores go by id, so an id must not have a dead letter beside the job that has taken it over.</summary>
    public static void ReplaceDeadLetters(string id, QueueStore store, long retention, WallTime now)
    {
        foreach (var dead in store.FindOwned(id, now).Select(twin => twin.Item).Where(item => item.State == ItemState.Dead).ToArray())
            store.Merge(dead.Finish(ItemState.Deleted, now, retention) with { Error = "a new job with its id has replaced it" }, now);
    }
}
