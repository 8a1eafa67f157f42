using Gossip.Core;
using Gossip.Core.Primitives;
using Gossip.Core.Queues;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Queues;

/// <summary>Invariant Q9: both homes of a backlog stop on slow links and are killed. Survivors report a loss if there is one.</summary>
internal static class InterruptedHandover
{
    const string Queue = "backlog";
    const int Items = 100, ItemBytes = 4000;

    public static void Check(World world, RandomStream random)
    {
        var call = QueueCall.Of(QueueOperation.Enqueue, "") with { Body = new byte[ItemBytes] };
        for (var i = 0; i < Items; i++) world.Nodes[0].Ask(new CallQueue(Queue, call), _ => { });
        world.RunFor(TimeSpan.FromSeconds(10));
        var homes = Array.FindAll(world.Nodes, node => Backlog(node) == Items);

        world.Network.StreamBytesPerSecond = 20_000 + random.Below(80_000);
        foreach (var home in homes) world.Handle(home, NodeInput.StopRequested());
        world.RunFor(random.Between(TimeSpan.FromSeconds(0.5), TimeSpan.FromSeconds(6)));
        foreach (var home in homes) home.Kill();
        world.RunFor(TimeSpan.FromSeconds(45));

        var survivor = world.Nodes.Except(homes).MaxBy(Backlog)!;
        var lost = Items - Backlog(survivor);
        var reports = survivor.Machine!.CheckHealth(survivor.Now).FindAll(problem => problem.Type == QueueHealth.ItemsLost);
        var report = reports.Find(problem => problem.Message.Contains(Queue, StringComparison.Ordinal));
        world.Sometimes.Count(lost > 0 ? "a handover loses items" : "a slow handover ends in time");
        if (lost == Items) world.Violate("Q9", survivor, "got no item during the handover");
        else if ((lost > 0) == (report is null)) world.Violate("Q9", survivor, $"lacks {lost} items, and reports '{report?.Message}'");
    }

    static int Backlog(SimNode node) => node.Machine!.Library.Queues.StoreOf(Queue)?.Backlog.Count ?? 0;
}
