using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Node.Traffic;

namespace Gossip.Node.Tests.Traffic;

public sealed class HeldCallsTests
{
    readonly HeldCalls held = new(_ => new TaskCompletionSource<Reply>().Task, TimeProvider.System);

    [Fact]
    public void One_service_cannot_take_all_places_and_all_together_have_a_limit()
    {
        var accepted = Enumerable.Range(0, 5).Select(service => Enumerable.Range(0, 2000).Count(_ => held.TryAdd(Service(service))));
        Assert.Equal([1024, 1024, 1024, 1024, 0], accepted.ToArray());

        held.Remove(Service(0));
        Assert.True(held.TryAdd(Service(4)));
    }

    [Fact]
    public void The_calls_of_a_service_share_one_request()
    {
        held.TryAdd(Service(0));
        held.TryAdd(Service(1));
        Assert.Same(held.WakeAsync(Service(0)), held.WakeAsync(Service(0)));
        Assert.NotSame(held.WakeAsync(Service(0)), held.WakeAsync(Service(1)));
    }

    static ObjectName Service(int number) => new("Service", "default", $"web-{number}");
}
