using System.Collections.Concurrent;
using System.Diagnostics;
using Gossip.Node.Queues;
using Gossip.Node.Tests.Hosting;

namespace Gossip.Node.Tests.Queues;

public sealed class SpanNameTests
{
    [Fact]
    public async Task A_span_is_named_after_its_operation_and_queue()
    {
        var spans = new ConcurrentQueue<Activity>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "Gossip",
            Sample = (ref _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStarted = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        await using var cluster = new NodeCluster();
        var node = await cluster.StartAsync("one", options => options.AddQueue<int>("named", (_, _, _) => Task.CompletedTask));

        await (await new GossipQueues(node).EnqueueAsync("named", 1)).WaitAsync();

        Assert.Equal(
            ["send named", "process named"],
            spans.Where(span => span.GetTagItem("gossip.queue") is "named").Select(span => span.DisplayName));
    }
}
