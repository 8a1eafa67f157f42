using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Tests.Replication;

/// <summary>What a burst of placements costs the nodes that only receive them.</summary>
public sealed class BurstTests
{
    static readonly TimeSpan Step = TimeSpan.FromMilliseconds(50);

    readonly RowCluster cluster = new(8, seed: 3);
    readonly RowPeer[] ring;

    public BurstTests()
    {
        cluster.Rounds(5);
        cluster.Sent.Clear();
        ring = [.. cluster.Peers.OrderBy(peer => peer.Self)];
    }

    RowPeer Author => ring[0];

    RowPeer Peer => ring[1];

    [Fact]
    public void Placements_of_a_peer_share_one_record_within_a_second()
    {
        var logged = Peer.Log.Count;
        var rows = Enumerable.Range(0, 10).Select(_ => Author.Create(RowKind.Admission)).ToArray();
        Run(500);
        Assert.All(rows, row => Assert.NotNull(Peer.Rows.Find(row)));
        Assert.Equal(logged, Peer.Log.Count);
        Run(500);
        Assert.Equal(logged + 1, Peer.Log.Count);
        Peer.Restart(Peer.Stored(isClean: false), bootAtLeast: 1);
        Assert.All(rows, row => Assert.NotNull(Peer.Rows.Find(row)));
    }

    [Theory]
    [InlineData("own write")]
    [InlineData("object of a peer")]
    [InlineData("stop")]
    public void What_must_be_durable_takes_the_deferred_rows_along(string cause)
    {
        var kept = Author.Create(RowKind.Admission);
        var removed = Author.Create(RowKind.Admission);
        cluster.Deliver();
        Author.Remove(removed);
        cluster.Deliver();

        if (cause == "own write") Peer.Create(RowKind.Admission);
        else if (cause == "stop") Peer.Rows.OnStop(new Turn(Peer.Now, Peer));
        else Author.Create(RowKind.Object);
        cluster.Deliver();

        Peer.Restart(Peer.Stored(isClean: false), bootAtLeast: 1);
        Assert.NotNull(Peer.Rows.Find(kept));
        Assert.Null(Peer.Rows.Find(removed));
        Assert.True(Peer.Rows.Covers(removed));
    }

    [Fact]
    public void A_crash_loses_deferred_rows_without_taking_them_for_removed()
    {
        var row = Author.Create(RowKind.Admission);
        cluster.Deliver();
        Peer.Restart(Peer.Stored(isClean: false), bootAtLeast: 1);
        Assert.False(Peer.Rows.Covers(row));
        cluster.UntilConverged();
        Assert.All(ring, peer => Assert.NotNull(peer.Rows.Find(row)));
    }

    [Fact]
    public void A_node_that_has_not_synced_defers_nothing()
    {
        Peer.Restart(Peer.Stored(isClean: false), bootAtLeast: 1);
        var logged = Peer.Log.Count;
        Author.Create(RowKind.Admission);
        cluster.Deliver();
        Assert.Equal(logged + 1, Peer.Log.Count);
    }

    [Fact]
    public void Repairs_wait_for_the_end_of_a_burst()
    {
        Write(seconds: 2);
        cluster.Sent.Clear();
        Write(seconds: 10);
        Assert.Equal(0, Count(MessageKind.TableHash));
        Run(3000);
        Assert.NotEqual(0, Count(MessageKind.TableHash));
    }

    [Fact]
    public void A_load_that_never_ends_does_not_keep_a_lost_row_from_being_repaired()
    {
        Write(seconds: 2);
        cluster.IsCut = (_, to) => to == Peer;
        var lost = Author.Create();
        Write(seconds: 1);
        cluster.IsCut = static (_, _) => false;
        Write(seconds: 5);
        Assert.Null(Peer.Rows.Find(lost));
        Write((int)RepairDelay.Max.TotalSeconds);
        Assert.NotNull(Peer.Rows.Find(lost));
    }

    [Fact]
    public void In_a_burst_a_silent_child_is_bypassed_only_after_some_seconds()
    {
        cluster.IsCut = (_, to) => to == ring[4];
        Author.Confirms = false;
        for (var i = 0; i < 100; i++) Author.Create(("data.x", new byte[100]));
        Author.Confirms = true;
        Author.Settle();
        cluster.Deliver();
        cluster.Sent.Clear();
        Run(3000);
        Assert.Equal(0, Count(MessageKind.RowPush));
        Run(3000);
        Assert.NotEqual(0, Count(MessageKind.RowPush));
    }

    [Fact]
    public void Ten_thousand_rows_of_one_turn_all_arrive_by_push()
    {
        Author.Confirms = false;
        for (var i = 0; i < 10_000; i++) Author.Create(RowKind.Admission);
        Author.Confirms = true;
        Author.Settle();
        Run(500);
        Assert.All(ring, peer => Assert.Equal((10_000, 0), (peer.Rows.Table.Count, peer.Rows.Repaired)));
    }

    [Fact]
    public void A_row_passes_the_backlog_of_another_namespace_on_every_hop()
    {
        foreach (var peer in ring) peer.Rows.ShareFairlyBy(row => row.Kind == RowKind.Object ? "quiet" : "busy");
        Author.Confirms = false;
        for (var i = 0; i < 3000; i++) Author.Create(RowKind.Admission);
        var single = Author.Create(RowKind.Object);
        Author.Confirms = true;
        Author.Settle();
        Run(500);

        Assert.All(ring[1..], peer => Assert.InRange(peer.Rows.Changes.FindIndex(change => change.Uid == single), 0, 16));
    }

    [Theory, InlineData(false, 350), InlineData(true, 100)]
    public void Children_that_keep_up_get_more_batches_in_a_second_than_busy_ones(bool areBusy, int expected)
    {
        var limit = new PushLimit(NodeTimings.Lan);
        var sent = 0;
        for (var now = default(Instant); now.Ticks < TimeSpan.TicksPerSecond; now = limit.SendsFrom ?? now, sent++)
            limit.Spend(1, areBusy, now);
        Assert.InRange(sent, expected, expected + 2);
    }

    /// <summary>Sixty rows a second.</summary>
    void Write(int seconds)
    {
        for (var step = 0; step < seconds * 20; step++)
        {
            for (var i = 0; i < 3; i++) Author.Create(RowKind.Admission);
            cluster.Round(Step);
        }
    }

    void Run(int milliseconds)
    {
        cluster.Deliver();
        for (var passed = 0; passed < milliseconds; passed += Step.Milliseconds) cluster.Round(Step);
    }

    int Count(MessageKind kind) => cluster.Sent.Count(sent => sent.Kind == kind);
}
