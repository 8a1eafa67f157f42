using Gossip.Core.Primitives;
using Gossip.Core.Queues;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Queues;

/// <summary>Users who enqueue on any host, repeat ids, cancel, and wait for outcomes.</summary>
internal sealed class SimProducers(World world, List<SimItem> items, SimHandlers hosts, QueueDiskChecker disks, RandomStream random)
{
    public bool IsStopped { get; set; }

    /// <summary>Called once, at the next acknowledged enqueue.</summary>
    public Action? WhenAcknowledged { get; set; }

    public void Produce()
    {
        if (IsStopped) return;
        for (var burst = random.Chance(0.05) ? 12 : 1; burst > 0; burst--)
        {
            var item = Create(
                random.Chance(0.15) ? random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(40)) : TimeSpan.Zero,
                random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(random.Chance(0.04) ? 6 : 0.2)),
                random.Chance(0.15) ? 1 + random.Below(3) : 0);
            Relate(item);
            OnAnyHost(node => Enqueue(node, item));
            var later = random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(random.Chance(0.5) ? 0.01 : 3));
            if (random.Chance(0.2)) world.After(later, () => OnAnyHost(node => Enqueue(node, item)));
            else if (random.Chance(0.15)) world.After(later, () => OnAnyHost(node => Cancel(node, item)));
        }
        world.After(random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(500)), Produce);
    }

    public SimItem Create(TimeSpan delay, TimeSpan duration, int failures)
    {
        items.Add(new SimItem(SimHandlers.Queues[random.Below(SimHandlers.Queues.Length)], items.Count)
        {
            EnqueuedAt = world.Elapsed,
            Delay = delay,
            Duration = duration,
            Failures = failures,
        });
        return items[^1];
    }

    public void Enqueue(SimNode node, SimItem item)
    {
        var call = QueueCall.Of(QueueOperation.Enqueue, item.Id) with { Delay = QueueCodec.Milliseconds(item.Delay), Body = item.Payload };
        Call(node, item, call with { Details = item.Details }, result =>
        {
            if (result.Status == QueueStatus.Duplicate) world.Sometimes.Count("an id is a duplicate");
            // During a long stall the item can finish and expire before a second host gets it.
            var mayHaveExpired = (item.Successes > 0 || item.MayBeCancelled)
                && (world.Elapsed - item.EnqueuedAt).TotalMilliseconds > SimHandlers.Policy.Retention;
            if (!mayHaveExpired && disks.DisksOf(item.Queue, result.Key) < (disks.AloneAt >= item.EnqueuedAt ? 1 : 2))
                world.Violate("Q1", node, $"{item.Id} is acknowledged while {disks.DisksOf(item.Queue, result.Key)} disks have it");
            if (item.Keys.Add(result.Key)) world.After(TimeSpan.Zero, () => Watch(node, item, result.Key));
            if (WhenAcknowledged is { } then) world.After(TimeSpan.Zero, then);
            WhenAcknowledged = null;
        });
    }

    /// <summary>Asks again for the outcomes that were lost with the hosts that waited for them.</summary>
    public void WatchAll()
    {
        foreach (var item in items)
            foreach (var key in item.Keys.Where(key => !item.Outcomes.ContainsKey(key))) OnAnyHost(node => Watch(node, item, key));
    }

    /// <summary>Gives some items a user's key, a priority, or another item to wait for.</summary>
    void Relate(SimItem item)
    {
        if (random.Chance(0.5)) return;
        var key = item.Delay == TimeSpan.Zero && random.Chance(0.6) ? FormattableString.Invariant($"key-{random.Below(3)}") : "";
        if (key.Length > 0)
            item.Predecessor = items.FindLast(other => other.Queue == item.Queue && other.Details.OrderKey == key && other.Keys.Count > 0);
        else item.Parent = items.FindLast(other => other is { Keys.Count: > 0, Failures: < 2, Parent: null });
        item.Details = new JobDetails
        {
            OrderKey = key,
            Priority = random.Below(3) - 1,
            After = item.Parent is { } parent ? [parent.RefTo(parent.Keys.Min)] : [],
        };
    }

    void Watch(SimNode node, SimItem item, Dot key) => Call(node, item, item.RefTo(key).Call(QueueOperation.Watch).Call, result =>
    {
        if (result.Status == QueueStatus.Lost) return; // It is beyond a partition, and must have ended by the last look.
        var ended = result.Items.SingleOrDefault();
        item.Outcomes[key] = ended?.State;
        world.Sometimes.Count($"an item ends as {ended?.State.ToString() ?? "Expired"}");
        var isExplained = ended?.State switch
        {
            ItemState.Succeeded => item.Successes > 0 && ended.Body.Span.SequenceEqual(item.Result),
            ItemState.Cancelled => item.MayBeCancelled,
            ItemState.Dead => item.FailedRuns >= SimHandlers.Policy.MaxAttempts || ended.Interruptions >= QueueLimits.MaxInterruptions
                || (ended.Failures == 0 && item.Parent is { } parent && (parent.Successes > 0 || parent.IsCancelRequested)
                    && (world.Elapsed - parent.EnqueuedAt).TotalMilliseconds > SimHandlers.Policy.Retention),
            _ => item.Successes > 0 || item.MayBeCancelled,
        };
        if (!isExplained) world.Violate("Q2", node, $"{item.Id} ends as {ended?.State}, which its runs do not explain. {ended?.Error}");
    });

    void Cancel(SimNode node, SimItem item)
    {
        item.IsCancelRequested = true;
        Call(node, item, QueueCall.Of(QueueOperation.Cancel, item.Id), result =>
        {
            if (result.Status == QueueStatus.Done) item.CancelledAt = world.Elapsed;
        });
    }

    void OnAnyHost(Action<SimNode> act)
    {
        var serving = Array.FindAll(world.Nodes, hosts.IsServing);
        if (serving.Length > 0) act(serving[random.Below(serving.Length)]);
    }

    static void Call(SimNode node, SimItem item, QueueCall call, Action<QueueResult> then)
    {
        if (node.IsPaused) return;
        node.Ask(new CallQueue(item.Queue, call), reply =>
        {
            if (reply is QueueReply response) then(response.Result);
        });
    }
}
