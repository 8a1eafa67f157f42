using System.Buffers;
using System.Collections.Immutable;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Tables.Owners;

/// <summary>
/// What matched a workload's selector when it was created. It is a cell of the new row, so no node starts a pod too many, and nothing is
/// written to what is adopted. An entry counts only while it matches the selector and has no other controller.
/// </summary>
/// <param name="Entries">Released pods, and as <see cref="PodId.WholeOf"/> bare pods and ReplicaSets.</param>
/// <param name="LastRevision">The highest revision of the ReplicaSets, after which a Deployment's own continue.</param>
sealed record AdoptedSet(ImmutableSortedSet<PodId> Entries, ulong LastRevision, Selector Selector)
{
    public const string Field = "gossip.adopted";

    const int Fields = 2, EntryFields = 4;

    /// <summary>The rows that the entries derive from.</summary>
    public IEnumerable<Uid> Sources => Entries.Select(entry => entry.Workload).Distinct();

    /// <summary>Null for a workload that has adopted nothing.</summary>
    public static AdoptedSet? Read(CatalogObject workload)
    {
        if (workload.Json(Field) is not { IsEmpty: false } cell) return null;
        if (PodSelection.Of(workload.Json, workload.Spec?.Template) is not { } selector) return null;
        try
        {
            var reader = new MessagePackReader(cell);
            Codec.ReadArray(ref reader, Fields, Field);
            var revision = reader.ReadUInt64();
            List<PodId> entries = [];
            for (var left = Codec.ReadCount(ref reader, Limits.ObjectBytes, Field) / EntryFields; left > 0; left--)
                entries.Add(new(new Uid(reader.ReadUInt64(), reader.ReadUInt64()), new SlotKey(reader.ReadUInt64()), reader.ReadUInt64()));
            return new AdoptedSet([.. entries], revision, selector);
        }
        catch (Exception poison) when (Codec.IsMalformed(poison))
        {
            return null;
        }
    }

    public byte[] ToBytes()
    {
        var buffer = new ArrayBufferWriter<byte>();
        var writer = new MessagePackWriter(buffer);
        writer.WriteArrayHeader(Fields);
        writer.Write(LastRevision);
        writer.WriteArrayHeader(EntryFields * Entries.Count);
        foreach (var (workload, key, template) in Entries)
        {
            writer.Write(workload.Birth.Writer.Value);
            writer.Write(workload.Birth.Seq);
            writer.Write(key.Value);
            writer.Write(template);
        }
        writer.Flush();
        return buffer.WrittenSpan.ToArray();
    }
}
