using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Scheduling;
using Gossip.Core.Tests.Tables;
using Gossip.Core.Turns;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Tests;

/// <summary>A whole node that reaches nobody. The test plays its disk and its user.</summary>
public class NodeMachineTests
{
    static readonly StoreContents Empty = new(null, [], IsClean: false), Damaged = Empty with { Damage = ["the snapshot is damaged"] };
    static readonly NodeAddress Peer = NodeAddress.V4(9, 1);

    readonly TestCluster cluster = new(nodes: 1);

    [Fact]
    public void A_damaged_node_refuses_writes_until_it_has_compared_with_a_peer() =>
        Assert.Equal(RefusedBecause.Unavailable, RefusalOfWrite(Start(Damaged, Peer)).Because);

    [Fact]
    public void A_damaged_node_that_knows_no_peer_does_not_start() =>
        Assert.Contains("the snapshot is damaged", Make(Damaged).Refusal, StringComparison.Ordinal);

    [Fact]
    public void A_node_whose_disk_failed_refuses_writes_whatever_the_disk_says_later()
    {
        var node = Start(Empty);
        Give(node, NodeInput.DiskReported(new DiskReport(DiskState.Failing, "fsync failed")));
        Give(node, NodeInput.DiskReported(new DiskReport(DiskState.Healthy, "")));
        Assert.EndsWith("fsync failed; try another node", RefusalOfWrite(node).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_malformed_message_is_rejected_and_the_node_goes_on()
    {
        var datagram = new WireBuffer();
        Envelope.WriteHeader(datagram, NodeId.Of("peer"), 1);
        Envelope.Append(datagram, new AwardRequest(1, []));
        datagram.At(Limits.EnvelopeHeader + Limits.MessageHeader, 1)[0] = MessagePackCode.NeverUsed;
        Give(Start(Empty), NodeInput.DatagramArrived(Peer, datagram.WrittenMemory));
        Assert.Equal([Reject.Malformed], cluster.Effects.Rejects);
    }

    NodeMachine Make(StoreContents contents, params NodeAddress[] seeds) =>
        new(new NodeConfig(cluster.Members.All[0].Card, [.. seeds], NodeTimings.Lan, 1, 1), contents);

    NodeMachine Start(StoreContents contents, params NodeAddress[] seeds)
    {
        var node = Make(contents, seeds);
        Give(node, NodeInput.Started());
        Give(node, NodeInput.Persisted(cluster.Effects.Appended));
        return node;
    }

    Refused RefusalOfWrite(NodeMachine node)
    {
        Give(node, NodeInput.Asked(new RequestId(1), new CreateObject(new ObjectName("ConfigMap", "default", "one"), "v1", [])));
        return Assert.IsType<Refused>(Assert.Single(cluster.Effects.Replies).Value);
    }

    void Give(NodeMachine node, NodeInput input) => node.Handle(input, cluster.Now, cluster.Effects);
}
