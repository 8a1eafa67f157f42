using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Tables;

/// <summary>
/// The two cells of an admission row as MessagePack. Writing cuts texts so that the whole row fits a datagram:
/// birth 220 + status 640 leave 270 for the row's dots, stamps and field names. Reading throws
/// <see cref="MessagePackSerializationException"/> or <see cref="EndOfStreamException"/> on anything else.
/// </summary>
static class AdmissionCodec
{
    public const int BirthBytesMax = 220;
    public const int StatusBytesMax = 640;

    /// <summary>A pod may have more containers; those after these tell nothing.</summary>
    public const int ContainersMax = 64;

    /// <summary>What one status tells of what happened lately.</summary>
    public const int NotesMax = 4;

    // 220 - array 1 - node 9 - run 38 - stamp 9 - victory 11 - text header 2, 10 for its devices, 5 for its priority, 1 for its policy
    const int SaysMax = 133;
    const int TagBytes = 6; // with the flag of a move before it
    const int BirthFields = 4 + Victory.Fields;

    /// <summary>A score for one that was not won.</summary>
    const int NotWon = -1;
    const int NameMax = 63;
    const int IpMax = 45;      // the longest text of an IPv6 address
    const int ReasonMax = 48, IdMax = 32;

    /// <summary>Bytes of UTF-8 that there is room for, of what a pod or a container says.</summary>
    public const int MessageMax = 160;

    const int StatusFields = 13, StatusFieldsWithNotes = 11, StatusFieldsLeast = 9;
    const int ContainerFields = 8, ContainerFieldsLeast = 7, EndFields = 4, EndFieldsLeast = 3, OriginFields = 4;

    /// <summary><see cref="AdmissionStatus.AccountOptedOut"/> is in each container's flags.</summary>
    const int OptedIn = 4, OptedOut = 8;

    /// <summary>How much is left of the texts, from generous to bare, until all containers fit.</summary>
    static readonly Cut[] Cuts =
        [new(ReasonMax, MessageMax, true, NotesMax, MessageMax), new(ReasonMax, MessageMax, true, NotesMax, 96),
            new(32, 64, true, NotesMax, 48), new(24, 24, true, 2, 24), new(16, 0, true, 0, 0),
            new(16, 0, false, 0, 0), new(0, 0, false, 0, 0)];

    /// <param name="Ends">Whether it says how a container's earlier run ended.</param>
    /// <param name="Notes">How many, the latest ones.</param>
    readonly record struct Cut(int Reason, int Message, bool Ends, int Notes, int NoteMessage);

    public static byte[] Write(AdmissionBirth birth)
    {
        var buffer = Codec.Scratch();
        var writer = new MessagePackWriter(buffer);
        var tail = birth.Tag != 0 ? 6 : birth.IsMove ? 5 : birth.KeepsNewest ? 4
            : birth.Priority != 0 ? 3 : birth.Devices is not null ? 2 : 0;
        writer.WriteArrayHeader(BirthFields + tail);
        writer.Write(birth.Node.Value);
        PodCodec.Write(ref writer, birth.Run);
        writer.Write(birth.AdmittedAt.Value);
        (birth.Won ?? new Victory(NotWon, 0)).Write(ref writer);
        Codec.WriteText(ref writer, birth.Says, birth.Tag == 0 ? SaysMax : SaysMax - TagBytes);
        if (tail > 0)
        {
            writer.Write(birth.Devices?.Group ?? 0);
            writer.Write(birth.Devices?.Mask ?? 0UL);
        }
        if (tail > 2) writer.Write(birth.Priority);
        if (tail > 3) writer.Write(birth.KeepsNewest);
        if (tail > 4) writer.Write(birth.IsMove);
        if (tail > 5) writer.Write(birth.Tag);
        writer.Flush();
        return buffer.Written.ToArray();
    }

    /// <summary>Of a birth cell, no more than whose it is.</summary>
    public static NodeId ReadNode(ReadOnlyMemory<byte> cell)
    {
        var reader = new MessagePackReader(cell);
        Codec.ReadArray(ref reader, BirthFields, "admission");
        return new NodeId(reader.ReadUInt64());
    }

    public static AdmissionBirth ReadBirth(ReadOnlyMemory<byte> cell)
    {
        var reader = new MessagePackReader(cell);
        var fields = Codec.ReadArray(ref reader, BirthFields, "admission");
        var node = new NodeId(reader.ReadUInt64());
        var run = PodCodec.ReadRun(ref reader);
        var at = new Stamp(reader.ReadUInt64());
        var won = Victory.Read(ref reader);
        var birth = new AdmissionBirth(node, run, at, Codec.ReadText(ref reader, SaysMax, "admission.says"))
        {
            Won = won.Score == NotWon ? null : won,
        };
        if (fields < BirthFields + 2) return birth;
        var devices = new DeviceGrant(
            (int)Codec.ReadUpTo(ref reader, Gossip.Devices.GroupsMost, "admission.devices"), reader.ReadUInt64());
        return birth with
        {
            Devices = devices.Mask == 0 ? null : devices,
            Priority = fields < BirthFields + 3 ? 0 : reader.ReadInt32(),
            KeepsNewest = fields >= BirthFields + 4 && reader.ReadBoolean(),
            IsMove = fields >= BirthFields + 5 && reader.ReadBoolean(),
            Tag = fields < BirthFields + 6 ? 0 : reader.ReadUInt32(),
        };
    }

    /// <summary>What every admission says at first: the same bytes, and read the same object.</summary>
    static readonly byte[] AdmittedBytes = WriteAnew(AdmissionStatus.Admitted);

    public static byte[] Write(AdmissionStatus status) => ReferenceEquals(status, AdmissionStatus.Admitted)
        ? AdmittedBytes
        : WriteAnew(status);

    static byte[] WriteAnew(AdmissionStatus status)
    {
        var containers = status.Containers.IsDefault ? [] : status.Containers.AsSpan();
        var count = Math.Min(containers.Length, ContainersMax);
        while (true)
        {
            foreach (var cut in Cuts)
            {
                var bytes = Write(status, containers[..count], cut);
                if (bytes.Length <= StatusBytesMax) return bytes;
            }
            Check.That(count > 0);
            count--; // dozens of containers with long names: the last ones stay untold
        }
    }

    static byte[] Write(AdmissionStatus status, ReadOnlySpan<ContainerState> containers, Cut cut)
    {
        var buffer = Codec.Scratch();
        var writer = new MessagePackWriter(buffer);
        var use = cut.Notes == NotesMax ? status.Use : null;
        var hasOrigins = use is not null;
        foreach (var container in containers) hasOrigins |= cut.Notes == NotesMax && HasOrigin(container);
        var hasPorts = !status.Ports.IsEmpty;
        writer.WriteArrayHeader(StatusFields + (hasOrigins || hasPorts ? 1 : 0) + (use is null ? 0 : 2) + (hasPorts ? 1 : 0));
        writer.Write(status.Rank);
        writer.Write(status.Draining);
        writer.Write((byte)status.Phase);
        writer.Write(status.Ready);
        Codec.WriteText(ref writer, status.Ip, IpMax);
        writer.Write(status.StartedAt.UnixMilliseconds);
        Codec.WriteText(ref writer, status.Reason, ReasonMax);
        Codec.WriteText(ref writer, status.Message, MessageMax);
        writer.WriteArrayHeader(containers.Length);
        var podFlags = status.AccountOptedOut switch { null => 0, true => OptedOut, false => OptedIn };
        foreach (var container in containers) Write(ref writer, container, podFlags, cut);
        writer.Write(status.ReadySince.UnixMilliseconds);
        var notes = status.Notes.IsDefault ? [] : status.Notes.AsSpan();
        notes = notes[Math.Max(0, notes.Length - cut.Notes)..];
        writer.WriteArrayHeader(notes.Length);
        foreach (var note in notes)
        {
            writer.WriteArrayHeader(4);
            Codec.WriteText(ref writer, note.Reason, ReasonMax);
            Codec.WriteText(ref writer, note.Container, NameMax);
            Codec.WriteText(ref writer, note.Message, cut.NoteMessage);
            writer.Write(note.Count);
        }
        writer.Write(status.ToldAs.Boot);
        writer.Write(status.ToldAs.Refutation);
        if (hasOrigins) WriteOrigins(ref writer, containers);
        else if (hasPorts) WriteEmptyOrigins(ref writer, containers.Length);
        if (use is not null) NodeLoad.WriteLoad(ref writer, use.Value);
        if (hasPorts) FreePorts.Write(ref writer, status.Ports);
        writer.Flush();
        return buffer.Written.ToArray();
    }

    static void Write(ref MessagePackWriter writer, in ContainerState container, int podFlags, Cut cut)
    {
        var end = cut.Ends ? container.Last : null;
        writer.WriteArrayHeader(ContainerFields + (end is null ? 0 : EndFields));
        Codec.WriteText(ref writer, container.Name, NameMax);
        writer.Write((byte)container.Stage);
        writer.Write(container.Restarts);
        writer.Write(container.Since.UnixMilliseconds);
        writer.Write(container.ExitCode);
        Codec.WriteText(ref writer, container.Reason, cut.Reason);
        Codec.WriteText(ref writer, container.Message, cut.Message);
        writer.Write((byte)((container.Ready ? 1 : 0) | (container.Started ? 2 : 0) | podFlags));
        if (end is not { } last) return;
        writer.Write(last.ExitCode);
        Codec.WriteText(ref writer, last.Reason, cut.Reason);
        writer.Write(last.At.UnixMilliseconds);
        Codec.WriteText(ref writer, last.Message, cut.Message);
    }

    public static AdmissionStatus ReadStatus(ReadOnlyMemory<byte> cell)
    {
        if (cell.Span.SequenceEqual(AdmittedBytes)) return AdmissionStatus.Admitted;
        var reader = new MessagePackReader(cell);
        var (fields, rank, draining, phase, ready) = ReadStart(ref reader);
        var ip = Codec.ReadText(ref reader, IpMax, "status.ip");
        var startedAt = new WallTime(reader.ReadInt64());
        var reason = Codec.ReadCommonText(ref reader, ReasonMax, "reason");
        var message = Codec.ReadCommonText(ref reader, MessageMax, "message");
        var count = Codec.ReadCount(ref reader, ContainersMax, "status.containers");
        var containers = ImmutableArray.CreateBuilder<ContainerState>(count);
        byte flags = 0;
        for (var i = 0; i < count; i++) containers.Add(ReadContainer(ref reader, out flags));
        var status = new AdmissionStatus(rank, draining, phase, ready, ip, startedAt, containers.MoveToImmutable(), reason, message);
        if (fields < StatusFieldsWithNotes) return status; // of an older build
        var readySince = new WallTime(reader.ReadInt64());
        var notes = new PodNote[Codec.ReadCount(ref reader, NotesMax, "status.notes")];
        for (var i = 0; i < notes.Length; i++) notes[i] = ReadNote(ref reader);
        return status with
        {
            ReadySince = readySince,
            AccountOptedOut = (flags & (OptedIn | OptedOut)) == 0 ? null : (flags & OptedOut) != 0,
            Notes = ImmutableCollectionsMarshal.AsImmutableArray(notes),
            ToldAs = fields < StatusFields ? default : new Incarnation(reader.ReadUInt64(), reader.ReadUInt32()),
            Containers = fields > StatusFields ? ReadOrigins(ref reader, status.Containers) : status.Containers,
            Use = fields >= StatusFields + 3 ? NodeLoad.ReadLoad(ref reader) : null,
            Ports = HasPorts(fields) ? FreePorts.Read(ref reader) : [],
        };
    }

    /// <summary>The ports follow the origins, and the two fields of the use if there are any. Release 0.6.0 stops before them.</summary>
    static bool HasPorts(int fields) => fields is StatusFields + 2 or >= StatusFields + 4;

    /// <summary>A container's origin is its ids and the starts of its ended runs. A full status drops it early.</summary>
    static bool HasOrigin(in ContainerState container) =>
        container.Id.Length > 0 || container.StartedAt != default || container.Last is { StartedAt.UnixMilliseconds: not 0 };

    static void WriteOrigins(ref MessagePackWriter writer, ReadOnlySpan<ContainerState> containers)
    {
        writer.WriteArrayHeader(containers.Length * OriginFields);
        foreach (var container in containers)
        {
            Codec.WriteText(ref writer, container.Id, IdMax);
            Codec.WriteText(ref writer, container.ImageId, IdMax);
            writer.Write(container.StartedAt.UnixMilliseconds);
            writer.Write(container.Last?.StartedAt.UnixMilliseconds ?? 0);
        }
    }

    static void WriteEmptyOrigins(ref MessagePackWriter writer, int containers)
    {
        writer.WriteArrayHeader(containers * OriginFields);
        for (var i = 0; i < containers; i++)
        {
            writer.Write("");
            writer.Write("");
            writer.Write(0);
            writer.Write(0);
        }
    }

    static ImmutableArray<ContainerState> ReadOrigins(ref MessagePackReader reader, ImmutableArray<ContainerState> containers)
    {
        Codec.ReadArray(ref reader, containers.Length * OriginFields, "status.origins");
        var whole = ImmutableArray.CreateBuilder<ContainerState>(containers.Length);
        foreach (var container in containers)
        {
            var (id, image) = (Codec.ReadText(ref reader, IdMax, "container.id"), Codec.ReadText(ref reader, IdMax, "container.imageId"));
            var (started, lastStarted) = (new WallTime(reader.ReadInt64()), new WallTime(reader.ReadInt64()));
            ContainerEnd? last = container.Last is { } end ? end with { StartedAt = lastStarted } : null;
            whole.Add(container with { Id = id, ImageId = image, StartedAt = started, Last = last });
        }
        return whole.MoveToImmutable();
    }

    static PodNote ReadNote(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, 4, "note");
        var note = new PodNote(
            Codec.ReadCommonText(ref reader, ReasonMax, "note.reason"), Codec.ReadCommonText(ref reader, NameMax, "note.container"),
            Codec.ReadCommonText(ref reader, MessageMax, "note.message"), reader.ReadInt32());
        Codec.SkipRest(ref reader, fields - 4);
        return note;
    }

    static ContainerState ReadContainer(ref MessagePackReader reader, out byte flags)
    {
        flags = 0;
        var fields = Codec.ReadArray(ref reader, ContainerFieldsLeast, "container");
        var name = Codec.ReadCommonText(ref reader, NameMax, "container.name");
        var stage = (ContainerStage)Codec.ReadUpTo(ref reader, (ulong)ContainerStage.Terminated, "container.stage");
        var restarts = reader.ReadInt32();
        var since = new WallTime(reader.ReadInt64());
        var exitCode = reader.ReadInt32();
        var reason = Codec.ReadCommonText(ref reader, ReasonMax, "reason");
        var message = Codec.ReadCommonText(ref reader, MessageMax, "message");
        var state = new ContainerState(name, stage, restarts, since, exitCode, reason, message);
        if (fields < ContainerFields) return state; // of an older build
        flags = reader.ReadByte();
        state = state with { Ready = (flags & 1) != 0, Started = (flags & 2) != 0 };
        if (fields < ContainerFields + EndFieldsLeast) return Skipped(ref reader, fields - ContainerFields, state);
        var end = new ContainerEnd(
            reader.ReadInt32(), Codec.ReadText(ref reader, ReasonMax, "last.reason"), new WallTime(reader.ReadInt64()));
        if (fields < ContainerFields + EndFields) return state with { Last = end }; // of an older build
        end = end with { Message = Codec.ReadText(ref reader, MessageMax, "last.message") };
        return Skipped(ref reader, fields - ContainerFields - EndFields, state with { Last = end });
    }

    static ContainerState Skipped(ref MessagePackReader reader, int fields, in ContainerState state)
    {
        Codec.SkipRest(ref reader, fields);
        return state;
    }

    // These read only a part of a cell, because every node reads the cells of every pod.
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

    public static string ReadIp(ReadOnlyMemory<byte> status)
    {
        var reader = new MessagePackReader(status);
        ReadStart(ref reader);
        return Codec.ReadText(ref reader, IpMax, "status.ip");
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
