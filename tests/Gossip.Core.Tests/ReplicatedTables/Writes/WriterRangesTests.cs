using System.Buffers;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;

namespace Gossip.Core.Tests.Replication;

/// <summary>No start repeats a dot, and what the starts leave in causal contexts stays bounded.</summary>
public sealed class WriterRangesTests
{
    ulong clock = 1_800_000_000;

    [Fact]
    public void Starts_from_one_disk_at_the_same_time_take_different_dots()
    {
        var last = new Dot(new WriterId(7), 100);
        var firsts = Enumerable.Range(0, 100).Select(seed => new Writer(last, clock, new RandomStream((ulong)seed)).Mint().Seq).Order();

        Assert.All(firsts.Zip(firsts.Skip(1)), pair => Assert.True(pair.Second - pair.First > 1000));
    }

    [Fact]
    public void A_clock_that_was_set_back_takes_a_new_id()
    {
        var last = new Writer(new Dot(new WriterId(7), 100), clock, new RandomStream(1)).Mint();

        Assert.NotEqual(last.Writer, new Writer(last, unixSeconds: 10, new RandomStream(2)).Id);
    }

    [Fact]
    public void Dots_grow_over_restarts_while_the_clock_stands_still()
    {
        var node = new RowCluster(1, seed: 1).Peers[0];
        var seqs = Enumerable.Range(0, 10).Select(_ =>
        {
            node.Restart(DiskOf(node), clock);
            return node.Create().Birth.Seq;
        }).ToArray();

        Assert.Equal(seqs.Order(), seqs);
    }

    [Theory, InlineData(1), InlineData(2)]
    public void Metadata_stays_bounded_over_many_restarts(int nodes) => CheckBounded(nodes, restarts: 200);

    [SystemTest]
    [Theory, InlineData(1), InlineData(2)]
    public void Metadata_stays_bounded_over_ten_thousand_restarts(int nodes) => CheckBounded(nodes, restarts: 10_000);

    [Fact]
    public void A_disk_from_before_many_restarts_keeps_its_new_rows_and_revives_no_old_one()
    {
        var cluster = new RowCluster(2, seed: 1);
        var node = cluster.Peers[0];
        var removed = node.Create();
        var disk = DiskOf(node);
        node.Remove(removed);
        Churn(cluster, 2 * WriterRanges.Kept);

        Restart(node, disk);
        var created = node.Create();
        cluster.UntilConverged();

        Assert.All(cluster.Peers, peer => Assert.Equal(created, Assert.Single(peer.Rows.Table.All()).Uid));
    }

    [Fact]
    public void A_restored_node_that_restarts_often_deletes_no_row_of_a_peer_that_it_cannot_reach()
    {
        var cluster = new RowCluster(3, seed: 1);
        var node = cluster.Peers[0];
        var disk = DiskOf(node);
        CutOff(cluster.Peers[1]);
        var lost = node.Create();
        cluster.Rounds(10);
        CutOff(cluster.Peers[2]);
        Restart(node, disk);
        Churn(cluster, 2 * WriterRanges.Kept);

        CutOff(null);
        cluster.UntilConverged();

        Assert.All(cluster.Peers, peer => Assert.NotNull(peer.Rows.Find(lost)));

        void CutOff(RowPeer? peer) => cluster.IsCut = (from, to) => from == peer || to == peer;
    }

    void CheckBounded(int nodes, int restarts)
    {
        var cluster = new RowCluster(nodes, seed: 1);
        Churn(cluster, restarts / 2);
        var kept = cluster.Peers[0].Create();
        Churn(cluster, restarts / 2);

        Assert.All(cluster.Peers, peer =>
        {
            Assert.Equal(kept, Assert.Single(peer.Rows.Table.All()).Uid);
            Assert.True(peer.Rows.Covers(kept));
            Assert.InRange(DiskOf(peer).Snapshot!.Value.Length, 1, 1500);
        });
    }

    void Churn(RowCluster cluster, int restarts)
    {
        var node = cluster.Peers[0];
        for (var i = 0; i < restarts; i++)
        {
            Restart(node, DiskOf(node) with { IsClean = i % 2 == 0 });
            node.Remove(node.Create());
            cluster.Rounds(2);
        }
    }

    void Restart(RowPeer node, StoreContents disk) => node.Restart(disk, clock += 5);

    static StoreContents DiskOf(RowPeer node)
    {
        var snapshot = new ArrayBufferWriter<byte>();
        node.Rows.WriteSnapshot(snapshot);
        return new StoreContents(snapshot.WrittenMemory, [], IsClean: true);
    }
}
