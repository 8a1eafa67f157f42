namespace Gossip.Mutants.Lists;

/// <summary>Durable state, the placement of groups, backlogs on disk, and the node's lease.</summary>
internal static class GroupMutants
{
    const string Scenario = "StateScenarioTests", State = "StateTests", Backlog = "QueueBacklogTests", Placement = "QueuePlacementTests";
    const string Keys = "Library.PartitionTests";

    public static readonly Mutant[] List =
    [
        new("state: a write does not wait for the copy", "State/StateOwner.Respond", "call.Number <= confirmed", "true", Scenario),
        new("state: a write does not wait for the owner's disk", "State/StateOwner.Respond", "call.Point <= durable", "true", Scenario),
        new("state: a copy confirms before its disk does", "State/StateServer.OnRequest",
            "records.WhenDurable(turn, later => responses.Add(sender, response, later));",
            "responses.Add(sender, response, turn);", Scenario),
        new("state: a new owner keeps its own copy", "State/StateRecovery.Advance", "own.Point >= best.Value.Point", "true", Scenario),
        new("state: a snapshot leaves deleted keys", "State/StateCopy.Replace",
            "values.Keys.Except(entries.Select(entry => entry.Key)).ToArray()", "Array.Empty<string>()", Scenario),
        new("state: an append is applied to any copy", "State/StateServer.TryAppend",
            "copy.Point.Matches(request.After)", "request.To > copy.Point", Scenario),
        new("state: a dropped copy stays", "State/StateServer.Collect", "copy.Point >= record.Floor", "true", Scenario),
        new("state: a stopping host hands nothing over", "State/StateHandover.Plan",
            "Math.Max(1, host.Holders.Needed)", "0", Scenario),
        new("state: a read is not confirmed by the copy", "State/StateOwner.Serve",
            "next.Call with { Number = calls, Point = Copy.Point, Result = result }",
            "next.Call with { Number = next.Request is WriteState ? calls : 0, Point = Copy.Point, Result = result }", State),
        new("state: a copy accepts a former owner", "State/StateCopy.TrySeal", "Sealed == epoch", "true", State),
        new("state: a restarted copy is believed", "State/StateRecovery.HasCopyOf", "its.Start == holder.Start", "true", State),
        new("state: a copy below the floor is believed", "State/StateRecovery.MayChoose", "response.Point >= record.Floor", "true", State),
        new("state: the floor is never raised", "State/StateCopies.Flush", "turn.Monotonic >= floorAt", "false", State),
        new("state: without a record nobody is asked", "State/StateRecovery.Hosts", "!isSearching", "true", State),
        new("partitions: a repeated write is applied", "State/KeyStates.Write", "write.Number <= header.Writes", "false", Keys),
        new("partitions: a read shuts nobody out", "State/KeyStates.Execute", "claimed != header", "false", Keys),
        new("partitions: nobody replaces a silent owner", "State/KeyCaller.Flush", "IsStalled(now)", "false", Keys),
        new("partitions: a call does not wait for its migration", "Upgrades/PartitionMigration.Require",
            "!left.Contains(group)", "true", "StateMigrationTests"),
        new("copies ignore the hosts' ages", "Groups/HostAges.PreferOtherHalf", "isSameHalf ? 1 : 0", "0", "PartitionMoveTests"),
        new("copies ignore zones", "Groups/CopyCandidate.InOrder", "copies.GetValueOrDefault(one.Zone)", "0", Placement),
        new("groups ignore cordons", "Groups/GroupBid.Of", "BidTier.Reserved", "BidTier.Ready", Placement),
        new("an enqueue below the minimum is stored", "Queues/QueueOwner.Enqueue", "placement.IsShort", "false", Placement),
        new("a wait for a lost item goes on", "Queues/QueueWatches.Start", "now - since >= LostAfter", "false", Placement),
        new("an id on disk is accepted again", "Queues/QueueStore.Find", "Rows.Load(id, now);", ";", Backlog),
        new("a restarted host forgets its rows", "Queues/QueueRouter.Start", "queue.Replica.Store.Rows.Open();", ";", Backlog),
        new("rows are never deleted", "Queues/QueueRows.OnOutdated", "keys.Contains(key)", "false", Backlog),
        new("an evicted item that is due first is overlooked", "Queues/QueueRows.Evict",
            "OrderOf(entry).CompareTo(earliest[(int)kind]) < 0", "false", Backlog),
        new("a missing item store is not reported", "Queues/ItemPager.Start", "logged % 2 == 1", "false", Backlog),
        new("a shared renewal covers other grants than the holder's", "Leases/Voter.TryRenew",
            "shared.Aggregate(0UL, (sum, grant) => sum + LeaseRenewal.DigestOf(grant.Run)) != renewal.Digest", "false", "NodeLeaseTests"),
        new("an overdue lock is not renewed by itself", "Leases/LeaseTerm.OverdueAfter", "Length / 3", "Length", "NodeLeaseTests"),
    ];
}
