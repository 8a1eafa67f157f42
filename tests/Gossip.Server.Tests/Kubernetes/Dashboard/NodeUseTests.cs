using Gossip.Core.Pods.Access;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Dashboard.Streaming;
using Gossip.Kubernetes.Tests.Fakes;

namespace Gossip.Kubernetes.Tests.Dashboard;

/// <summary>The node offers 4 cores and 8 GiB.</summary>
public sealed class NodeUseTests
{
    const long GiB = 1L << 30;

    [Theory]
    [InlineData(8, 5, 5)]
    [InlineData(32, 11, 1)] // Other programs fit into what the node does not offer.
    [InlineData(32, 30, 6)]
    [InlineData(4, 2, 4)] // It is half full when its smaller machine is.
    public void A_meter_shows_what_is_used_of_the_nodes_offer(long size, long used, long expected)
    {
        var node = new FakeCluster().WithNode("n1", "containers").View().Nodes[0].Member;
        var before = new MachineUsage(TimeSpan.Zero, new Bytes(used * GiB), TimeSpan.Zero)
        {
            Machine = 0xab,
            Size = new Load(4000, size * GiB),
            OfPods = new Load(100, GiB),
        };
        var received = MachineUsage.Read((before with { Cpu = TimeSpan.FromSeconds(1), At = TimeSpan.FromSeconds(2) }).Write());

        Assert.Equal(
            $$"""[500,{{expected * GiB}},{"id":"ab","used":[500,{{used * GiB}}],"size":[4000,{{size * GiB}}]}]""",
            NodeUse.Of(node, before, received)?.ToJson().ToJsonString());
        Assert.Null(NodeUse.Of(node, before, null));
    }

    [Fact]
    public void A_sample_of_the_last_release_names_no_machine() =>
        Assert.Equal(new MachineUsage(new TimeSpan(1), new Bytes(2), new TimeSpan(3)), MachineUsage.Read(new byte[] { 0x93, 1, 2, 3 }));
}
