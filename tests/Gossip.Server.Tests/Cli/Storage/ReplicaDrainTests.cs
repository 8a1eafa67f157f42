using Gossip.Kubernetes.Draining;
using Gossip.Node.Draining;

namespace Gossip.Cli.Tests.Storage;

public sealed class ReplicaDrainTests
{
    readonly ReplicaDrain drain = new(null!, "b", new DrainLog());

    [Fact]
    public void It_waits_for_as_long_as_a_successor_catches_up()
    {
        Assert.Equal("waiting", After(1000, "Bound", replica: "b", next: "c"));
        Assert.Equal("moved", After(1, "Bound", replica: "c"));
    }

    [Fact]
    public void A_replica_that_no_node_takes_stays_and_is_no_failure()
    {
        Assert.Equal("waiting", After(2, "Bound", replica: "b"));
        Assert.Equal("stays", After(20, "Bound", replica: "b"));
        drain.CheckWhole();
    }

    [Theory, InlineData("Degraded"), InlineData("NodeDown")]
    public void A_volume_that_stays_degraded_fails_the_drain_although_it_has_no_copy_on_the_node(string status)
    {
        Assert.Equal("waiting", After(1000, status, next: "c"));
        Assert.Equal("degraded", After(100, status));

        Assert.Contains("only one current copy", Assert.Throws<ActionFailure>(drain.CheckWhole).Message);
    }

    string After(int polls, string status, string? replica = null, string? next = null)
    {
        var volume = new ClaimInfo("shop", "data", status, Replicated: true, Pods: [], Node: "a", replica, next);
        for (var i = 0; i < polls; i++) drain.Observe([volume], isOnlyOwn: false);
        return Assert.Single(drain.Replicas).State;
    }
}
