using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Core.Queues;

/// <summary>Finds the queues that have lost items, have only one copy, do not respond, or get no work done.</summary>
static class QueueHealth
{
    public const string ItemsLost = "QueueItemsLost", SingleCopy = "QueueSingleCopy", Unavailable = "QueueUnavailable";
    public const string TooFewHosts = "QueueTooFewHosts", Full = "QueueFull", Blocked = "QueueBlockedByDeadLetter";

    const int MaxNames = 3;

    /// <summary>Longer than an ordinary failover.</summary>
    static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(10);

    /// <summary>Only a queue's owner finds these, but they concern every host that uses the queue.</summary>
    public static bool IsOfWholeQueue(string type) => type is Full or Blocked or ScheduleTicker.Failing or FailingHosts.Type
        or DispatchHealth.NoHandler or DispatchHealth.Stalled or DispatchHealth.Failing or DispatchHealth.Suspected
        or PartitionHealth.Type;

    public static void Check(IReadOnlyCollection<LocalQueue> queues, bool missesHosts, Now now, List<HealthProblem> problems)
    {
        if (Names(queue => queue.Replica.Offered.Lost > 0) is { } incomplete)
            problems.Add(new HealthProblem(ItemsLost,
                $"{queues.Sum(queue => queue.Replica.Offered.Lost)} items of queue {incomplete} are lost: they were not handed over by "
                + $"{List(queues.SelectMany(queue => queue.Replica.Offered.LostWith))}. "
                + "Start such a host on its data directory, or enqueue the items again"));
        if (Names(HasOneCopy) is { } single)
            problems.Add(new HealthProblem(SingleCopy,
                $"items of queue {single} have only one copy. Start a second host, or check its network and disk"));
        if (Names(queue => queue.Placement is { IsShort: true }) is { } rejecting)
            problems.Add(new HealthProblem(TooFewHosts,
                $"fewer hosts than MinCopies can store queue {rejecting}, so enqueues fail. Start or label more; "
                + "'gossip why queue/NAME' lists them"));
        if (Names(IsStalled) is { } stalled)
            problems.Add(new HealthProblem(Unavailable,
                $"queue {stalled} has confirmed nothing for {MaxWait.TotalSeconds:0} s. "
                + "Check the hosts' network and disks, or wait until a large backlog has moved"));
        var setAside = queues.Select(queue => queue.Replica.Store.SetAside is var (_, id) ? $"{queue.Name}/{id}" : null);
        if (List(setAside.OfType<string>()) is { } bad)
            problems.Add(new HealthProblem(QueueDispatcher.SetAside,
                $"job {bad} is a dead letter, because hosts keep crashing while it runs. Fix its handler and retry it, or delete it"));
        if (queues.Select(queue => queue.Replica.Owner?.Ticker?.Problem).FirstOrDefault(why => why is not null) is { } failing)
            problems.Add(new HealthProblem(ScheduleTicker.Failing, failing));

        List<HealthProblem> ofOwners = [];
        foreach (var queue in queues) queue.Replica.Owner?.CheckHealth(ofOwners, now);
        foreach (var alike in ofOwners.GroupBy(problem => problem.Type, problem => problem.Message))
            problems.Add(new HealthProblem(alike.Key, string.Join("; ", alike.Take(MaxNames))));

        string? Names(Func<LocalQueue, bool> hasProblem) => List(queues.Where(hasProblem).Select(queue => queue.Name));

        bool IsLate(Instant? since) => since is { } start && now.Monotonic - start >= MaxWait;

        bool HasOneCopy(LocalQueue queue) => queue.Placement is { Spec.Copies: > 1 } && (queue.Replica.IsAlone
            ? queue.Replica.Store.Backlog.Count > 0 && missesHosts
            : queue.Replica.Links.Any(link => LacksItems(queue, link)
                && queue.Replica.Links.All(other => !other.Slots.Covers(link.Slots) || LacksItems(queue, other))));

        bool LacksItems(LocalQueue queue, QueueLink link) =>
            link.Missing.Count > 0 && (queue.Replica.WasCutOff || IsLate(link.CopyWaitsSince));

        bool IsStalled(LocalQueue queue) => IsLate(queue.Client.WaitsSince) || IsLate(queue.Worker?.WaitsSince)
            || (queue.Replica.Owner is not null && queue.Replica.Links.Any(link => IsLate(link.WaitsSince)));
    }

    static string? List(IEnumerable<string> names)
    {
        var sorted = new SortedSet<string>(names, StringComparer.Ordinal);
        return sorted.Count == 0 ? null : string.Join(", ", sorted.Take(MaxNames)) + (sorted.Count > MaxNames ? " and others" : "");
    }
}
