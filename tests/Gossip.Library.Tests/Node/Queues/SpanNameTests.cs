using System.Collections.Concurrent;
using System.Diagnostics;
using Gossip.Core.Ports;
using Gossip.Node.Queues;
using Gossip.Node.Tests.Hosting;

namespace Gossip.Node.Tests.Queues;

public sealed class SpanNameTests
{
    [Theory]
    [InlineData(LegacyBehaviors.None, "send named", "process named")]
    [InlineData(LegacyBehaviors.QueueSpanNames, "gossip.queue.enqueue", "gossip.queue.run")]
    public async Task A_host_exports_the_names_of_either_release(LegacyBehaviors legacy, string enqueue, string run)
    {
        var spans = new ConcurrentQueue<Activity>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "Gossip",
            Sample = (ref _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStarted = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        await using var cluster = new TestCluster();
        var node = await cluster.StartAsync(
            "one", options => options.AddQueue<int>("named", (_, _, _) => Task.CompletedTask).Legacy = legacy);

        await (await new GossipQueues(node).EnqueueAsync("named", 1)).WaitAsync();

        Assert.Equal([enqueue, run], spans.Where(span => span.GetTagItem("gossip.queue") is "named").Select(span => span.DisplayName));
    }
}
