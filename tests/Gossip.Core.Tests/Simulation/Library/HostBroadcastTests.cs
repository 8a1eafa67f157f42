using Gossip.Core.Broadcasts;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Turns;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>Node 0 broadcasts, and node 1 listens.</summary>
public class HostBroadcastTests
{
    readonly World world = new(
        3, 1, NodeTimings.Lan, index => Manifests.Node(index, 4), () => nameof(HostBroadcastTests), WorldFaults.None with { Seeds = 1 });

    readonly List<string> received = [];
    readonly List<Reply> replies = [];

    [Fact]
    public void Messages_cross_a_broken_link_once_and_in_order()
    {
        Start();
        world.Network.Sever(0, 1);
        world.Network.Sever(1, 0);
        world.RunFor(30.Seconds());
        world.Network.Faults = world.Network.Faults with { Loss = 0.05, Duplication = 0.1 };

        var sent = Send(count: 50, bytes: 3000);
        world.RunFor(30.Seconds());

        Assert.Equal(sent, received);
    }

    [Fact]
    public void A_repeated_or_overtaken_frame_is_ignored()
    {
        Start();
        var sender = world.Nodes[0];
        var outbox = new Outbox(sender.Id) { Boot = sender.Machine!.Boot };

        foreach (var number in new ulong[] { 1, 1, 3, 2, 4 })
            sender.SendFrame(world.Nodes[1].Address, outbox.Encode(new Broadcast(7, number, false, $"{number}", default)));
        world.RunFor(1.Seconds());

        Assert.Equal(["1", "3", "4"], received);
    }

    [Fact]
    public void A_burst_waits_for_a_silent_node_only_once_and_its_backlog_is_bounded()
    {
        Start();
        world.Network.Sever(2, 0);
        world.Network.Sever(2, 1);

        var sent = Send(count: 65, bytes: Broadcast.MaxBodyBytes);
        world.RunFor(1.Seconds());

        Assert.Single(received);
        Assert.Single(replies.OfType<Refused>());
        world.RunFor(3.Seconds());
        Assert.Equal(sent[..64], received);
    }

    void Start()
    {
        world.Nodes[1].Signalled = (_, signalled) =>
        {
            if (signalled is BroadcastArrived arrived) received.Add(arrived.Topic);
        };
        foreach (var node in world.Nodes) node.Start();
        world.RunFor(10.Seconds());
    }

    string[] Send(int count, int bytes)
    {
        var body = new byte[bytes];
        string[] topics = [.. Enumerable.Range(0, count).Select(number => $"{number}")];
        foreach (var topic in topics) world.Nodes[0].Ask(new SendBroadcast(topic, body, IncludesSelf: true), replies.Add);
        return topics;
    }
}
