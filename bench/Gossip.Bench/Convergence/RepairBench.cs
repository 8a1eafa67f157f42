using System.CommandLine;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Wire;
using Gossip.Simulation.Network;
using MessagePack;

namespace Gossip.Bench.Convergence;

/// <summary>What anti-entropy sends to bring a few stale rows up to date, between two simulated nodes with large tables.</summary>
static class RepairBench
{
    const int Writers = 1000;

    static readonly TimeSpan Window = TimeSpan.FromSeconds(10);

    public static Command Create()
    {
        var rows = new Option<int>("--rows") { Description = "Rows in the table, at least 100", DefaultValueFactory = _ => 100_000 };
        var command = new Command("repair", "Bytes that anti-entropy sends to repair 1, 10 and 100 stale rows") { rows };
        command.SetAction(parsed =>
        {
            foreach (var stale in (int[])[1, 10, 100]) Console.WriteLine(Measure(Math.Max(100, parsed.GetValue(rows)), stale));
        });
        return command;
    }

    static string Measure(int count, int stale)
    {
        var cluster = new GossipCluster(2, seed: 1, joins: false);
        cluster.RunFor(Window);
        RowTable[] tables = [.. cluster.World.Nodes.Select(node => node.Machine!.Tables.Table)];
        Row[] rows = [.. Enumerable.Range(0, count).Select(Sample)];
        foreach (var table in tables)
            foreach (var row in rows) table.Merge(row, out _);

        var idle = SentIn(cluster);
        var rowBytes = new WireBuffer();
        var editor = new WriterId(1);
        foreach (var (i, row) in rows[..stale].Index())
        {
            var edited = row with { Cells = [row.Cells[0], row.Cells[1] with { Generation = 2, Dot = new Dot(editor, (ulong)i + 1) }] };
            tables[0].Merge(edited, out _);
            var writer = new MessagePackWriter(rowBytes);
            RowCodec.Write(ref writer, edited);
            writer.Flush();
        }
        var sent = SentIn(cluster) - idle;
        if (tables[0].RootHash != tables[1].RootHash) throw new InvalidOperationException("the tables still differ");
        var beside = sent.Bytes(cluster.SealOverhead) - rowBytes.Length;
        return FormattableString.Invariant($"{stale} stale of {count:N0} rows by {Writers:N0} writers: {beside:N0} B beside the rows");
    }

    static Traffic SentIn(GossipCluster cluster)
    {
        var before = cluster.Network.SentByAll;
        cluster.RunFor(Window);
        return cluster.Network.SentByAll - before;
    }

    /// <summary>Of a kind that no part of the node acts on.</summary>
    static Row Sample(int index)
    {
        var birth = new Dot(new WriterId(StableHash.Mix((ulong)(index % Writers))), (ulong)(index / Writers) + 1);
        Cell Of(string field, int bytes) => new(field, birth, 1, default, new byte[bytes]);
        return new Row(new Uid(birth), (RowKind)99, [Of(Fields.Birth, 40), Of("data.value", ISimulatedCluster.ValueBytes)]);
    }
}
