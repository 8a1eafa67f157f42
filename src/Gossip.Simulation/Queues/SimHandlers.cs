using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Queues;
using Gossip.Simulation.Faults;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Queues;

/// <summary>The host apps' side: starts and stops hosts as Gossip.Node does, runs the items, and checks each start.</summary>
internal sealed class SimHandlers
{
    public const int Concurrency = 3;

    sealed record Run(SimNode Node, int Life, SimItem Item, Dot Key);

    readonly World world;
    readonly QueueFaultLevel level;
    readonly List<SimItem> items;
    readonly List<Run> runs = [];
    readonly int[] servedLife, stoppingLife;

    public SimHandlers(World world, QueueFaultLevel level, List<SimItem> items)
    {
        (this.world, this.level, this.items) = (world, level, items);
        (servedLife, stoppingLife) = (new int[world.Nodes.Length], new int[world.Nodes.Length]);
        foreach (var node in world.Nodes) node.Signalled += OnEvent;
        Serve();
    }

    public static string[] Queues { get; } = ["mail", "reports"];

    /// <summary>The retention is short, so that items expire while a host is down.</summary>
    public static QueuePolicy Policy { get; } = new(MaxAttempts: 3, RetryDelay: 400, MaxRetryDelay: 5000, 100_000, Retention: 15_000);

    public bool IsServing(SimNode node) => node.IsUp && !node.IsPaused && stoppingLife[node.Index] != node.Life;

    /// <summary>A graceful shutdown. Then the machine is switched off.</summary>
    /// <param name="losesDisk">The host has a temporary data directory, and leaves the cluster.</param>
    public void Stop(SimNode node, bool losesDisk, Action then)
    {
        stoppingLife[node.Index] = node.Life;
        var shutdown = new SimShutdownRun(node, leaves: losesDisk)
        {
            HasRunningJobs = () => RunsOn(node).Any(),
            CancelJobs = () => Array.ForEach([.. RunsOn(node)], run => End(run, RunOutcome.Released)),
            ExitsAtGoodbye = true,
            Exited = () =>
            {
                if (losesDisk) node.LoseDisk();
                then();
            },
        };
        shutdown.Begin();
    }

    /// <summary>The last host only enqueues.</summary>
    void Serve()
    {
        foreach (var node in world.Nodes[..^1])
        {
            if (!IsServing(node) || servedLife[node.Index] == node.Life) continue;
            servedLife[node.Index] = node.Life;
            foreach (var queue in Queues) node.Ask(new ServeQueue(queue, Concurrency, Policy), _ => { });
        }
        world.After(TimeSpan.FromMilliseconds(100), Serve);
    }

    IEnumerable<Run> RunsOn(SimNode node) => runs.Where(run => run.Node == node && run.Life == node.Life);

    void OnEvent(SimNode node, HostEvent hostEvent)
    {
        if (hostEvent is RunItem start) Start(node, start.Item);
        else if (hostEvent is CancelRun cancel && RunsOn(node).FirstOrDefault(run => run.Key == cancel.Key) is { } cancelled)
        {
            world.Sometimes.Count("a running item is cancelled");
            world.After(TimeSpan.FromMilliseconds(5), () => End(cancelled, RunOutcome.Released));
        }
    }

    void Start(SimNode node, QueueItem granted)
    {
        var item = items[BitConverter.ToInt32(granted.Body.Span)];
        var run = new Run(node, node.Life, item, granted.Key);
        runs.Add(run);
        item.Starts++;
        if (RunsOn(node).Count(other => other.Item.Queue == item.Queue) > Concurrency)
            world.Violate("Q3", node, $"runs more than {Concurrency} items of {item.Queue}");
        // A host with a wrong clock follows the others', which it can read only to within a round trip.
        var clockError = world.Sometimes[ClockFaults.Name] > 0 ? TimeSpan.FromMilliseconds(5) : TimeSpan.Zero;
        if (item.EnqueuedAt + item.Delay - world.Elapsed is var early && early > clockError)
            world.Violate("Q4", node, $"starts {item.Id} {early.TotalMilliseconds:0.#} ms before its delay is over");
        var backoff = TimeSpan.FromMilliseconds((Policy.RetryDelay << Math.Max(0, item.FailedRuns - 1)) - 1);
        if (level == QueueFaultLevel.Deploys && item.FailedRuns > 0 && world.Elapsed < item.FailedAt + backoff)
            world.Violate("Q4", node, $"retries {item.Id} before its back-off is over");
        // A grant may have waited for a paused process, or have been on its way.
        var isKnownToHaveEnded = item.Outcomes.GetValueOrDefault(granted.Key) == ItemState.Succeeded
            || (item.Keys.Count == 1 && item.Keys.Min == granted.Key && world.Elapsed - item.CancelledAt > TimeSpan.FromSeconds(1));
        if (level != QueueFaultLevel.Chaos && isKnownToHaveEnded && !(world.Elapsed - node.ResumedAt < TimeSpan.FromSeconds(1)))
            world.Violate("Q6", node, $"starts {item.Id} after a user was told that it has ended");
        CheckOrder(node, item);
        world.After(item.Duration, () => End(run, granted.Failures < item.Failures ? RunOutcome.Failed : RunOutcome.Succeeded));
    }

    void CheckOrder(SimNode node, SimItem item)
    {
        if (item.Parent is { Successes: 0 } parent) world.Violate("Q11", node, $"starts {item.Id} before {parent.Id} has succeeded");
        if (level == QueueFaultLevel.Chaos || item.Details.KeyHash == 0 || WasPausedWithin(node, TimeSpan.FromSeconds(1))) return;
        if (item.Predecessor is { Successes: 0, IsCancelRequested: false } earlier && earlier.FailedRuns < Policy.MaxAttempts)
            world.Violate("Q10", node, $"starts {item.Id} before {earlier.Id}, which has its key, has ended");
    }

    bool WasPausedWithin(SimNode node, TimeSpan time) => node.IsPaused || world.Elapsed - node.ResumedAt < time;

    void End(Run run, RunOutcome outcome)
    {
        var (node, item) = (run.Node, run.Item);
        if (node.IsPaused && node.Life == run.Life)
        {
            world.After(TimeSpan.FromMilliseconds(100), () => End(run, outcome));
            return;
        }
        if (runs.RemoveAll(other => ReferenceEquals(other, run)) == 0 || !node.IsUp || node.Life != run.Life) return;
        if (outcome == RunOutcome.Succeeded) item.Successes++;
        if (outcome == RunOutcome.Failed) (item.FailedRuns, item.FailedAt) = (item.FailedRuns + 1, world.Elapsed);
        if (level == QueueFaultLevel.Deploys && outcome != RunOutcome.Released
            && world.Elapsed - item.CancelledAt > TimeSpan.FromSeconds(2))
            world.Violate("Q6", node, $"was not told to stop {item.Id}, which was cancelled");
        var result = outcome == RunOutcome.Succeeded ? item.Result : [];
        node.Ask(new EndRun(item.Queue, new RunReport(run.Key, 0, outcome, "", result)), _ => { });
    }
}
