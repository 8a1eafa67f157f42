using System.Buffers;
using System.Collections.Immutable;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Tables;

/// <summary>What a pod had been granted when it fell asleep. Its wake is a restart, and need not qualify again.</summary>
/// <param name="Epoch">Of the run that wakes. Later runs are new pods.</param>
/// <param name="Node">Its name. Empty once a drain has evicted the pod.</param>
/// <param name="Defaults">From the LimitRanges.</param>
sealed record KeptPlacement(SlotKey Key, ulong Template, Epoch Epoch, string Node, int Priority, string Defaults, Stamp AsleepSince);

/// <summary>The placements of a workload's last sleep: one cell of its facts. Immutable.</summary>
sealed class KeptPlacements(Dot? dot, ImmutableSortedDictionary<SlotKey, KeptPlacement> byKey)
{
    public const string Field = "placements";

    /// <summary>About 1,600 replicas at 40 bytes. Further ones wake as new pods.</summary>
    const int MaxBytes = 64 * 1024;

    const int FieldCount = 7;

    public static readonly KeptPlacements None = new(null, ImmutableSortedDictionary<SlotKey, KeptPlacement>.Empty);

    public bool IsEmpty => byKey.IsEmpty;
    public IEnumerable<KeptPlacement> All => byKey.Values;

    public KeptPlacement? Find(PodId pod) => byKey.TryGetValue(pod.Key, out var kept) && kept.Template == pod.Template ? kept : null;

    public static byte[] Write(IEnumerable<KeptPlacement> placements)
    {
        var buffer = new ArrayBufferWriter<byte>();
        foreach (var kept in placements.TakeWhile(_ => buffer.WrittenCount < MaxBytes))
        {
            var writer = new MessagePackWriter(buffer);
            writer.WriteArrayHeader(FieldCount);
            writer.Write(kept.Key.Value);
            writer.Write(kept.Template);
            writer.Write(kept.Epoch.Value);
            writer.Write(kept.Node);
            writer.Write(kept.Priority);
            writer.Write(kept.Defaults);
            writer.Write(kept.AsleepSince.Value);
            writer.Flush();
        }
        return buffer.WrittenSpan.ToArray();
    }

    /// <summary>This very instance while the cell is the same. A malformed cell has no placements.</summary>
    public KeptPlacements Reread(Cell? cell)
    {
        if (cell?.Dot == dot) return this;
        var all = ImmutableSortedDictionary.CreateBuilder<SlotKey, KeptPlacement>();
        try
        {
            for (var reader = new MessagePackReader(cell?.Value ?? default); !reader.End;)
            {
                var fields = Codec.ReadArray(ref reader, FieldCount, "placement");
                var kept = new KeptPlacement(
                    new SlotKey(reader.ReadUInt64()), reader.ReadUInt64(), new Epoch(reader.ReadUInt32()), reader.ReadString() ?? "",
                    reader.ReadInt32(), reader.ReadString() ?? "", new Stamp(reader.ReadUInt64()));
                Codec.SkipRest(ref reader, fields - FieldCount);
                all[kept.Key] = kept;
            }
        }
        catch (Exception error) when (Codec.IsMalformed(error))
        {
            all.Clear();
        }
        return new KeptPlacements(cell?.Dot, all.ToImmutable());
    }
}
