using System.Globalization;
using System.Text;
using Gossip.Core;
using Gossip.Core.Replication;
using Gossip.Core.State;
using Gossip.Simulation.Machines;
using MessagePack;

namespace Gossip.Simulation.Checkers;

/// <summary>
/// D4: reads the nodes' logs to know which disks have synced a write of state. Each write sets one key to a growing number.
/// </summary>
internal sealed class StateDiskChecker(World world, string markKey) : Checker(world, "D4")
{
    readonly Queue<List<(string, long)?>>[] unsynced = [.. world.Nodes.Select(_ => new Queue<List<(string, long)?>>())];
    readonly ulong[] synced = new ulong[world.Nodes.Length];
    readonly Dictionary<(int Node, string Group), long> marks = [];

    public void OnAcknowledged(SimNode owner, string group, long mark)
    {
        var hosts = owner.Machine!.Members.Live.Length;
        var disks = World.Nodes.Count(node => marks.GetValueOrDefault((node.Index, group)) >= mark);
        if (disks < Math.Min(2, hosts)) Violated(owner, $"acknowledges write {mark} of {group} while {disks} disks have it");
    }

    public override void Started(SimNode node)
    {
        unsynced[node.Index].Clear();
        synced[node.Index] = 0;
        foreach (var (key, value) in node.Machine!.Tables.Own.Held) Store(node, MarkOf(key, value.Span));
    }

    public override void Logged(SimNode node, ReadOnlySpan<byte> record)
    {
        List<(string, long)?> writes = [];
        if (record is [_, (byte)JournalKind.OwnBatch, .. var batch])
        {
            var reader = new MessagePackReader(batch.ToArray());
            for (var left = reader.ReadMapHeader(); left > 0; left--)
                writes.Add(MarkOf(reader.ReadString()!, WireBytes.Read(ref reader, int.MaxValue).Span));
        }
        unsynced[node.Index].Enqueue(writes);
    }

    public override void Before(SimNode node, in NodeInput input)
    {
        if (input.Kind != NodeInputKind.Persisted) return;
        for (; synced[node.Index] < input.Position.Value; synced[node.Index]++)
            foreach (var write in unsynced[node.Index].Dequeue()) Store(node, write);
    }

    void Store(SimNode node, (string Group, long Mark)? write)
    {
        if (write is var (group, mark)) marks[(node.Index, group)] = Math.Max(mark, marks.GetValueOrDefault((node.Index, group)));
    }

    (string, long)? MarkOf(string key, ReadOnlySpan<byte> value) => !value.IsEmpty && key.EndsWith(markKey, StringComparison.Ordinal)
        ? (GroupOf(key), long.Parse(Encoding.UTF8.GetString(value), CultureInfo.InvariantCulture))
        : null;

    static string GroupOf(string key) => StateCopy.GroupOf(key) is var group && Partitions.IsPartition(group!) ? key.Split(':')[1] : group!;
}
