using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Tables;

// These read a part of a cell, because every node reads the cells of every pod.
static partial class AdmissionCodec
{
    public static Stamp ReadAdmittedAt(ReadOnlyMemory<byte> birth)
    {
        var reader = new MessagePackReader(birth);
        Codec.ReadArray(ref reader, BirthFields, "admission");
        reader.ReadUInt64();
        PodCodec.ReadRun(ref reader);
        return new Stamp(reader.ReadUInt64());
    }

    /// <summary>It allocates nothing. A cell that passes it also passes <see cref="ReadStatusHead"/>.</summary>
    public static StatusSummary ReadSummary(ReadOnlyMemory<byte> status)
    {
        if (status.Span.SequenceEqual(AdmittedBytes)) return default;
        var reader = new MessagePackReader(status);
        var (fields, _, draining, phase, ready) = ReadStart(ref reader);
        var flags = If(draining, StatusFlags.IsDraining) | If(ready, StatusFlags.IsReady);
        flags |= If(SkipText(ref reader, IpMax, "status.ip"), StatusFlags.HasAddress);
        flags |= If(reader.ReadInt64() != 0, StatusFlags.IsPrepared);
        flags |= If(SkipText(ref reader, ReasonMax, "reason"), StatusFlags.HasReason);
        SkipText(ref reader, MessageMax, "message");
        var containers = Codec.ReadCount(ref reader, ContainersMax, "status.containers");
        flags |= If(containers > 0, StatusFlags.HasContainers) | If(fields >= StatusFields + 3, StatusFlags.HasUse);
        for (var left = containers; left > 0; left--) Unknown.Skip(ref reader);
        if (fields < StatusFieldsWithNotes) return new StatusSummary(phase, flags);
        reader.ReadInt64();
        return new StatusSummary(phase, flags | If(Codec.ReadCount(ref reader, NotesMax, "status.notes") > 0, StatusFlags.HasNotes));

        static StatusFlags If(bool holds, StatusFlags flag) => holds ? flag : StatusFlags.None;
    }

    /// <summary>A status up to its start time, without its texts and containers.</summary>
    public static AdmissionStatus ReadStatusHead(ReadOnlyMemory<byte> status)
    {
        var reader = new MessagePackReader(status);
        var (_, rank, draining, phase, ready) = ReadStart(ref reader);
        var ip = Codec.ReadText(ref reader, IpMax, "status.ip");
        return new AdmissionStatus(rank, draining, phase, ready, ip, new WallTime(reader.ReadInt64()), [], "", "");
    }

    static (int Fields, uint Rank, bool Draining, PodPhase Phase, bool Ready) ReadStart(ref MessagePackReader reader) => (
        Codec.ReadArray(ref reader, StatusFieldsLeast, "status"), reader.ReadUInt32(), reader.ReadBoolean(),
        (PodPhase)Codec.ReadUpTo(ref reader, (ulong)PodPhase.Failed, "status.phase"), reader.ReadBoolean());

    /// <returns>Whether it is not empty.</returns>
    static bool SkipText(ref MessagePackReader reader, int maxBytes, string field) => !Codec.ReadUtf8(ref reader, maxBytes, field).IsEmpty;
}
