using Gossip.Core.Queues;
using Gossip.Simulation.Checkers;

namespace Gossip.Simulation.Queues;

/// <summary>What the queues promise about acknowledged items, for the <see cref="HealthChecker"/>.</summary>
internal static class QueuePromises
{
    public static void Watch(World world, List<SimItem> items, QueueDiskChecker disks)
    {
        var starts = 0;
        world.Health.Add(new Promise("an item has one copy", () => AnyWaiting(HasOneCopy), QueueHealth.SingleCopy, QueueHealth.ItemsLost));
        world.Health.Add(new Promise("items are due, but none starts", IsStalled,
            QueueHealth.Unavailable, QueueHealth.ItemsLost, PartitionHealth.Type));

        // A host that is down may hold the only copy of an item, and then no other host knows of it.
        bool AnyWaiting(Func<SimItem, bool> isAffected) => Array.TrueForAll(world.Nodes, node => node.IsUp)
            && items.Exists(item => item is { Keys.Count: > 0, Outcomes.Count: 0, Starts: 0, IsCancelRequested: false }
                && isAffected(item));

        bool HasOneCopy(SimItem item) => item.Keys.All(key => disks.DisksOf(item.Queue, key) == 1);

        bool IsStalled()
        {
            var before = starts;
            starts = items.Sum(item => item.Starts);
            return starts == before && AnyWaiting(item => item.EnqueuedAt + item.Delay < world.Elapsed && !IsBlocked(item));
        }

        // A child can end without a start, and the first item of a key can wait minutes for a retry. Q2 checks that both end.
        bool IsBlocked(SimItem item) => item.Parent is not null || (item.Details.KeyHash != 0
            && items.Exists(other => other.FailedRuns > 0 && IsOpen(other) && other.SharesKeyWith(item)));

        // Both sides of a partition can accept an id, and each copy holds the key until it has ended.
        static bool IsOpen(SimItem item) => item.Outcomes.Count == 0 || !item.Keys.All(item.Outcomes.ContainsKey);
    }
}
