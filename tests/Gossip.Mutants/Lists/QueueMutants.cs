namespace Gossip.Mutants.Lists;

/// <summary>Queues: two copies, handovers, and what runs when.</summary>
internal static class QueueMutants
{
    const string Scenario = "QueueScenarioTests";

    public static readonly Mutant[] List =
    [
        new("an enqueue does not wait for the backup", "Queues/QueueReplica.Safe",
            "Math.Min(safe, link.Confirmed)", "safe", Scenario),
        new("an enqueue does not wait for the owner's disk", "Queues/QueueReplica.Safe",
            "Store.Durable", "Store.Changes", Scenario),
        new("a backup confirms before its disk does", "Queues/QueueReplica.OnPush",
            "host.WhenStored(turn, later => host.Send(sender, ack, later));", "host.Send(sender, ack, turn);", Scenario),
        new("a former home drops its items at once", "Queues/QueueReplica.Flush",
            "HasHandedOver(Leftover)", "true", Scenario),
        new("a former home keeps its items", "Queues/QueueReplica.Flush",
            "HasHandedOver(Leftover)", "false", Scenario),
        new("a new home gets only new items", "Queues/QueueLink.Restart",
            "store.BacklogIn(Slots)", "new KeySet()", Scenario),
        new("a restarted host forgets its items", "Queues/QueueRouter.Start",
            "queue.Replica.Store.Load(key, record, turn.Wall);", ";", Scenario),
        new("a lost host's items are never taken back", "Queues/QueueDispatcher.TakeBack",
            "store.Index.Running.Select(entry => entry.Item).Where(isLost).ToArray()", "Array.Empty<QueueItem>()", Scenario),
        new("a result is lost", "Queues/QueueItem.Finish", "Body = result", "Body = default", Scenario),
        new("a host runs more than its concurrency", "Queues/QueueWorker.Free",
            "handler.Concurrency - running.Count", "handler.Concurrency", Scenario),
        new("a delay is ignored", "Queues/QueueOwner.Enqueue", "QueueCodec.WaitFor(call.Delay)", "0", Scenario),
        new("the back-off does not grow", "Queues/QueuePolicy.DelayAfter", "Math.Min(failures - 1, 60)", "0", Scenario),
        new("an item gets one attempt too many", "Queues/RunOutcomes.AfterFailure",
            "failed.Failures < policy.MaxAttempts", "failed.Failures <= policy.MaxAttempts", Scenario),
        new("an id is accepted twice", "Queues/QueueOwner.Enqueue", "result.Status == QueueStatus.Duplicate", "false", Scenario),
        new("a new owner does not wait for the handover", "Queues/QueueTakeover.Flush",
            "Array.TrueForAll(nearby, drained.Contains)", "true", Scenario),
        new("a running item is not told of its cancellation", "Queues/QueueWorker.OnGrant",
            "running.ContainsKey(run.Key)", "false", Scenario),
        new("a returning host revives expired items", "Queues/ExpiredKeys.Contains", "low > 0", "false", Scenario),
        new("an old version replaces a newer one", "Queues/QueueStore.Merge",
            "!item.Supersedes(entry.Item)", "item.Version == entry.Item.Version", Scenario),
        new("a dead host stays a home", "Groups/GroupAuction.OnMember", "Facts(before) != Facts(after)",
            "Facts(before) != Facts(after) && after.State != MemberState.Dead", Scenario),
        new("the items of a key run newest first", "Queues/QueueOwner.Enqueue",
            "Admit(call.Details, now.UnixMilliseconds)", "call.Details with { Sequence = -now.UnixMilliseconds }", Scenario),
        new("an item does not wait for its parent", "Queues/QueueItem.IsAwaiting", "Details.After.Length > 0", "false", Scenario),
        new("a priority is ignored", "Queues/QueueIndex.Enter", "item.Stage == ItemStage.Ready", "false", "JobsOnDiskTests"),
        new("a new owner forgets what its items wait for", "Queues/JobDependencies.Flush",
            "new Queue<Dot>(store.Awaiting.Keys)", "new Queue<Dot>()", "JobsOnDiskTests"),
        new("a suspect does not run alone", "Queues/ItemCrashRules.IsSuspect",
            "item.Interruptions >= SuspectAfter", "false", "CrashingItemTests"),
        new("an item that crashes its owner at once is not counted", "Queues/QueueDispatcher.Grant",
            "session.Worker == host.Members.Self", "false", "CrashingItemTests"),
    ];
}
