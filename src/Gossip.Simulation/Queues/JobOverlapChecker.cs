using Gossip.Core;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Queues;
using Gossip.Simulation.Checkers;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Queues;

/// <summary>
/// Q12: jobs with one key never run side by side, and a queue never runs more jobs than its limit. No fault excuses it: a run counts until
/// its handler has returned or its process has ended.
/// </summary>
internal sealed class JobOverlapChecker(World world) : Checker(world, "Q12")
{
    sealed record Run(SimNode Node, int Life, string Queue, QueueItem Item);

    readonly Dictionary<(SimNode Node, string Queue), QueuePolicy> policies = []; // looked up only
    readonly List<Run> runs = [];

    public override void Before(SimNode node, in NodeInput input)
    {
        if (input.Question is ServeQueue serve) policies[(node, serve.Queue)] = serve.Policy;
        else if (input.Question is EndRun { Report.Outcome: not RunOutcome.Progress } end) OnEnded(node, end.Report.Key);
    }

    public override void Signalled(SimNode node, HostEvent hostEvent)
    {
        if (hostEvent is not RunItem { Queue: var queue, Item: var item }) return;
        var policy = policies[(node, queue)];
        if (!policy.RequiresMajority || (item.Details.KeyHash == 0 && policy.MaxRunning == 0)) return;
        World.Sometimes.Count("a job starts that must not overlap");
        runs.RemoveAll(run => !run.Node.IsUp || run.Node.Life != run.Life);
        var others = runs.FindAll(run => run.Queue == queue);
        if (others.Find(run => Conflicts(run.Item, item)) is { } beside)
            Violated(node, $"starts {item.Id} of {queue} while {beside.Node.Config.Card.Name} runs {beside.Item.Id}");
        else if (policy.MaxRunning > 0 && others.Count >= policy.MaxRunning)
            Violated(node, $"starts {item.Id} while {others.Count} jobs of {queue} run, which is its limit");
        runs.Add(new Run(node, node.Life, queue, item));
    }

    static bool Conflicts(QueueItem one, QueueItem other) =>
        one.Key == other.Key || (one.Details.KeyHash != 0 && one.Details.KeyHash == other.Details.KeyHash);

    void OnEnded(SimNode node, Dot key) => runs.RemoveAll(run => run.Node == node && run.Item.Key == key);
}
