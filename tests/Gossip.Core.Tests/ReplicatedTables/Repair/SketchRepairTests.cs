using FsCheck.Xunit;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Wire;

namespace Gossip.Core.Tests.Replication;

public sealed class SketchRepairTests
{
    const int RowBytes = 5000;

    readonly RowCluster cluster = new(2, seed: 5);

    RowPeer A => cluster.Peers[0];
    RowPeer B => cluster.Peers[1];

    /// <summary>Rows that both nodes have, from 500 writers: a context of 6 kB.</summary>
    Uid Fill(int rows)
    {
        for (var i = 0; i < rows; i++)
        {
            var birth = new Dot(new WriterId(StableHash.Mix((ulong)i % 500)), (ulong)i / 500 + 1);
            var row = new Row(new Uid(birth), RowKind.Object, [new Cell(Fields.Birth, birth, 1, default, new byte[1])]);
            foreach (var peer in cluster.Peers) peer.Rows.Table.Merge(row, out _);
        }
        var large = A.Create(("data.x", new byte[RowBytes]));
        cluster.UntilConverged();
        cluster.Rounds(10);
        return large;
    }

    /// <summary>Makes the changes behind a partition. Then only the given node's hash gets through, once.</summary>
    void Repair(Action change, RowPeer opener)
    {
        cluster.IsCut = static (_, _) => true;
        change();
        cluster.Rounds(20);
        cluster.IsCut = static (_, _) => false;
        cluster.Sent.Clear();
        var hash = new WireBuffer();
        Envelope.WriteHeader(hash, opener.Self, 1);
        Envelope.Append(hash, new TableHash(opener.Rows.Table.RootHash, opener.Rows.Table.Context.Hash()));
        cluster.Send(opener, (opener == A ? B : A).Address, hash.Written, isFrame: false);
        cluster.Deliver();
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(1, 1)]
    [InlineData(0, 5)]
    [InlineData(1, 5)]
    public void One_stale_row_costs_under_3_kB_beside_the_row(int opener, int missedWrites)
    {
        var row = Fill(5000);
        Repair(() => Enumerable.Range(1, missedWrites).ToList().ForEach(i => A.Edit(row, "data.y", (byte)i)), cluster.Peers[opener]);
        Assert.True(cluster.IsConverged);
        Assert.InRange(cluster.Sent.Sum(sent => sent.Bytes), RowBytes, RowBytes + 3000);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void New_removed_and_concurrently_edited_rows_are_repaired_without_a_session(int opener)
    {
        var edited = Fill(1000);
        var removed = A.Create();
        cluster.UntilConverged();
        Repair(() =>
        {
            A.Create();
            B.Create();
            A.Edit(edited, "data.a", 1);
            B.Edit(edited, "data.b", 2);
            A.Remove(removed);
            B.Edit(removed, "data.b", 2);
        }, cluster.Peers[opener]);
        Assert.Equal(A.Rows.Table.RootHash, B.Rows.Table.RootHash);
        Assert.Null(B.Rows.Find(removed));
        cluster.UntilConverged();
        Assert.DoesNotContain(cluster.Sent, sent => sent.Kind == MessageKind.ShardList);
    }

    [Fact]
    public void A_context_is_not_joined_while_a_row_is_missing()
    {
        Fill(10);
        var row = Uid.None;
        cluster.LosesFrame = length => length > RowBytes;
        Repair(() => row = A.Create(("data.x", new byte[RowBytes])), B);
        Assert.False(B.Rows.Covers(row));
        cluster.LosesFrame = static _ => false;
        cluster.UntilConverged();
        Assert.NotNull(A.Rows.Find(row));
    }

    [Fact]
    public void More_differences_than_a_sketch_can_tell_open_a_session()
    {
        Fill(1000);
        Repair(() => Enumerable.Range(0, 200).ToList().ForEach(_ => A.Create()), B);
        Assert.True(cluster.IsConverged);
        Assert.Contains(cluster.Sent, sent => sent.Kind == MessageKind.ShardList);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5000)]
    public void An_idle_node_sends_under_100_bytes_a_second_whatever_it_stores(int rows)
    {
        Fill(rows);
        cluster.Sent.Clear();
        cluster.Rounds(10);
        Assert.InRange(cluster.Sent.Sum(sent => sent.Bytes) / cluster.Peers.Count / 10, 1, 100);
    }

    [Property(MaxTest = 100)]
    public void A_sketch_tells_exactly_the_difference_or_nothing(ulong seed)
    {
        var random = new RandomStream(seed);
        var (one, other) = (new RowSketch(), new RowSketch());
        SortedSet<Uid> differing = [];
        var count = random.Below(60);
        for (var i = 0; i < 200; i++)
        {
            var (uid, hash) = (new Uid(random.Next(), 1), random.Next());
            if (i < count) differing.Add(uid);
            if (i >= count || i % 2 == 0) one.Toggle(uid, hash);
            if (i >= count || i % 2 == 1) other.Toggle(uid, hash);
        }
        one.Combine(other.Encoded.Span);
        var decoded = one.Decode();
        if (decoded is not null || count <= 1) Assert.Equal(differing, decoded);
    }
}
