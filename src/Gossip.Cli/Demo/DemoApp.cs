using System.Globalization;
using Gossip.Cli.Display;
using Gossip.Node.Queues;

namespace Gossip.Cli.Demo;

enum DemoWork { Singleton, Schedule, Queue }

/// <summary>The host app in the demo's nodes. It prints a line whenever its singleton, schedule or queue does some work.</summary>
static class DemoApp
{
    const string Prefix = "demo-app", Queue = "emails";

    static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    public static Task<int> RunAsync(NodeHost.Settings settings, CancellationToken shutdown)
    {
        settings.Options.AddSingleton("leader", async (_, stop) =>
        {
            for (; ; await Task.Delay(Interval, stop)) await ReportAsync(DemoWork.Singleton, DateTimeOffset.UtcNow);
        });
        settings.Options.AddSchedule("report", Interval, (tick, _) => ReportAsync(DemoWork.Schedule, tick.ScheduledAt));
        settings.Options.AddQueue<string>(Queue, (enqueuedAt, _, _) =>
            ReportAsync(DemoWork.Queue, DateTimeOffset.Parse(enqueuedAt, CultureInfo.InvariantCulture)));
        DemoBuild.Declare(settings.Options);
        return NodeHost.RunAsync(settings with { OnStarted = OnStarted }, shutdown);

        void OnStarted(GossipNode node)
        {
            _ = ProduceAsync(node, shutdown);
            _ = DemoBuild.RunWhenOrderedAsync(node, settings.Options.DataFolder!, shutdown);
        }
    }

    /// <summary>What a line of a node's output reports, and when that work became due. Null for any other line.</summary>
    public static (DemoWork Work, DateTimeOffset DueAt)? Parse(string line) =>
        line.Split(' ') is [Prefix, var work, var time]
            ? (Enum.Parse<DemoWork>(work), DateTimeOffset.Parse(time, CultureInfo.InvariantCulture))
            : null;

    static async Task ProduceAsync(GossipNode node, CancellationToken shutdown)
    {
        var queues = new GossipQueues(node);
        while (true)
        {
            await Task.Delay(Interval, shutdown);
            try
            {
                await queues.EnqueueAsync(Queue, $"{DateTimeOffset.UtcNow:O}");
            }
            catch (QueueException)
            {
                // The queue is moving to another host. The next item tries again.
            }
        }
    }

    static Task ReportAsync(DemoWork work, DateTimeOffset dueAt)
    {
        Output.Line($"{Prefix} {work} {dueAt:O}");
        return Task.CompletedTask;
    }
}
