using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Wire;

namespace Gossip.Core.Tests.Replication;

/// <summary>The broadcast tree by itself: every test ends before anti-entropy's next tick.</summary>
public sealed class RowPushTests
{
    static readonly TimeSpan Step = TimeSpan.FromMilliseconds(10);

    readonly RowCluster cluster = new(20, seed: 3);
    readonly RowPeer[] ring;

    public RowPushTests()
    {
        cluster.Rounds(3);
        cluster.Round(TimeSpan.FromSeconds(2));
        cluster.Sent.Clear();
        ring = [.. cluster.Peers.OrderBy(peer => peer.Self)];
    }

    void Run(int milliseconds)
    {
        cluster.Deliver();
        for (var passed = 0; passed < milliseconds; passed += 10) cluster.Round(Step);
    }

    int Count(MessageKind kind) => cluster.Sent.Count(sent => sent.Kind == kind);

    IEnumerable<RowPeer> Lacking(Uid row) => ring.Where(peer => peer.Rows.Find(row) is null);

    [Fact]
    public void A_write_reaches_every_node_without_a_timer_in_fewer_than_two_messages_each()
    {
        var row = ring[0].Create();
        cluster.Deliver();
        Assert.Empty(Lacking(row));
        Run(800);
        Assert.Equal(19, Count(MessageKind.RowPush));
        Assert.Equal(19 + 4, cluster.Sent.Count); // only the four that forward acknowledge
    }

    [Theory]
    [InlineData(10)]
    [InlineData(100_000)]
    public void The_nodes_below_one_that_does_not_respond_get_the_write_from_its_successor(int bytes)
    {
        cluster.IsCut = (_, to) => to == ring[4];
        var row = ring[0].Create(("data.x", new byte[bytes]));
        cluster.Deliver();
        Assert.Equal(ring[4..8], Lacking(row));
        Run(700);
        Assert.Equal([ring[4]], Lacking(row));
    }

    [Fact]
    public void A_lost_acknowledgement_does_not_make_the_subtree_get_the_write_twice()
    {
        cluster.IsCut = (from, to) => from == ring[4] && to == ring[0];
        ring[0].Create();
        cluster.Deliver();
        cluster.IsCut = static (_, _) => false;
        Run(800);
        Assert.Equal(19 + 1, Count(MessageKind.RowPush));
    }

    [Fact]
    public void Once_a_probe_was_lost_leaves_get_a_lost_write_again()
    {
        ring[0].LastMissedAck = ring[0].Now.Monotonic;
        cluster.IsCut = (_, to) => to == ring[1];
        var row = ring[0].Create();
        cluster.Deliver();
        cluster.IsCut = static (_, _) => false;
        Run(50);
        Assert.Empty(Lacking(row));
    }

    [Fact]
    public void A_node_that_is_cut_off_stops_trying()
    {
        cluster.IsCut = (from, _) => from == ring[0];
        ring[0].Create();
        Run(800);
        cluster.Rounds(30);
        cluster.Sent.Clear();
        cluster.Rounds(5);
        Assert.Equal(0, Count(MessageKind.RowPush));
    }

    [Fact]
    public void A_burst_shares_its_messages()
    {
        List<Uid> rows = [.. Enumerable.Range(0, 500).Select(_ => ring[0].Create(("data.x", new byte[100])))];
        Run(200);
        Assert.All(rows, row => Assert.Empty(Lacking(row)));
        Assert.InRange(cluster.Sent.Count / ring.Length, 1, 20);
        Assert.InRange(cluster.LargestDatagram, 1, Limits.DatagramPayload);
    }

    [Fact]
    public void A_row_that_changes_while_it_waits_travels_once()
    {
        var row = ring[0].Create();
        for (var value = 1; value <= 200; value++) ring[0].Edit(row, "data.x", (byte)value);
        Run(150); // the rate limit for seven children
        Assert.All(ring, peer => Assert.Equal([200], peer.Value(row, "data.x")!));
        Assert.InRange(ring[1].Rows.Changes.Count, 1, 10);
    }

    [Fact]
    public void A_child_has_one_frame_in_flight_at_a_time()
    {
        List<Uid> rows = [.. Enumerable.Range(0, 4).Select(_ => ring[0].Create(("data.x", new byte[200_000])))];
        Assert.Equal(7, Count(MessageKind.RowPush));
        Run(100);
        Assert.All(rows, row => Assert.Empty(Lacking(row)));
    }

    [Fact]
    public void A_write_is_not_pushed_before_it_is_durable()
    {
        ring[0].Confirms = false;
        ring[0].Create();
        Run(100);
        Assert.Empty(cluster.Sent);
    }

    [Fact]
    public void The_last_status_of_a_placement_travels_with_its_removal()
    {
        var row = ring[0].Create(RowKind.Admission);
        cluster.Deliver();
        foreach (var peer in ring) peer.Rows.Changes.Clear();
        ring[0].Confirms = false;
        ring[0].Edit(row, Fields.Status, 9);
        ring[0].Remove(row);
        ring[0].Confirms = true;
        ring[0].Settle();
        cluster.Deliver();
        Assert.All(ring, peer => Assert.Equal([9, null], peer.Rows.Changes.Select(change => change.After?[Fields.Status]?.Value.Span[0])));
    }
}
