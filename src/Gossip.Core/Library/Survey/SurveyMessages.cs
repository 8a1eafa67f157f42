using System.Collections.Immutable;
using Gossip.Core.Locks;
using Gossip.Core.Queues;
using Gossip.Core.Schedules;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Survey;

/// <summary>To every node: send a <see cref="HostReport"/>.</summary>
readonly record struct HostQuery(ulong Number) : IWireMessage<HostQuery>
{
    public static MessageKind Kind => MessageKind.HostQuery;

    public static void Write(ref MessagePackWriter writer, in HostQuery message)
    {
        writer.WriteArrayHeader(1);
        writer.Write(message.Number);
    }

    public static HostQuery Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, 1, "hostQuery");
        var query = new HostQuery(reader.ReadUInt64());
        Codec.SkipRest(ref reader, fields - 1);
        return query;
    }
}

/// <summary>What only the sender knows: the locks that its app holds or awaits, its schedules, and its part in queues.</summary>
/// <param name="IsCut">It has more of some than are listed.</param>
sealed record HostReport(
    ulong Number, bool IsCut, ImmutableArray<LockInfo> Locks, ImmutableArray<ScheduleInfo> Schedules, ImmutableArray<QueueInfo> Queues)
    : IWireMessage<HostReport>
{
    /// <summary>Of each list: 500 x (1,050 + 340 + 90) bytes fit a frame.</summary>
    public const int MaxEntries = 500;

    const int Fields = 5, LockFields = 4, ScheduleFields = 3, QueueFields = 7, LockNameBytes = 1040, SpecBytes = 256;

    /// <param name="unread">The fields beyond the known ones. It counts down those that it reads.</param>
    delegate T EntryReader<T>(ref MessagePackReader reader, ref int unread);

    public static MessageKind Kind => MessageKind.HostReport;

    public static void Write(ref MessagePackWriter writer, in HostReport message)
    {
        writer.WriteArrayHeader(Fields);
        writer.Write(message.Number);
        writer.Write(message.IsCut);
        writer.WriteArrayHeader(message.Locks.Length);
        foreach (var one in message.Locks)
        {
            writer.WriteArrayHeader(LockFields);
            Codec.WriteText(ref writer, one.Name, LockNameBytes);
            writer.Write(one.IsHeld);
            writer.Write(one.Token);
            writer.Write(one.Since);
        }
        writer.WriteArrayHeader(message.Schedules.Length);
        foreach (var one in message.Schedules)
        {
            writer.WriteArrayHeader(ScheduleFields);
            writer.Write(one.Name);
            Codec.WriteText(ref writer, one.Spec, SpecBytes);
            writer.Write(one.Next ?? 0);
        }
        writer.WriteArrayHeader(message.Queues.Length);
        foreach (var one in message.Queues)
        {
            writer.WriteArrayHeader(QueueFields + 1);
            writer.Write(one.Name);
            writer.Write(one.HasHandler);
            writer.Write(one.IsOwner);
            foreach (var count in (ReadOnlySpan<int>)[one.Waiting, one.Delayed, one.Running, one.Failed]) writer.Write(count);
            writer.Write(one.RunningHere);
        }
    }

    public static HostReport Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, "hostReport");
        var report = new HostReport(
            reader.ReadUInt64(), reader.ReadBoolean(), ReadList(ref reader, LockFields, "hostReport.locks", ReadLock),
            ReadList(ref reader, ScheduleFields, "hostReport.schedules", ReadSchedule),
            ReadList(ref reader, QueueFields, "hostReport.queues", ReadQueue));
        Codec.SkipRest(ref reader, fields - Fields);
        return report;
    }

    static ImmutableArray<T> ReadList<T>(ref MessagePackReader reader, int knownFields, string field, EntryReader<T> read)
    {
        var entries = new T[Codec.ReadCount(ref reader, MaxEntries, field)];
        for (var i = 0; i < entries.Length; i++)
        {
            var unread = Codec.ReadArray(ref reader, knownFields, field) - knownFields;
            entries[i] = read(ref reader, ref unread);
            Codec.SkipRest(ref reader, unread);
        }
        return [.. entries];
    }

    static LockInfo ReadLock(ref MessagePackReader reader, ref int _) =>
        new(Codec.ReadText(ref reader, LockNameBytes, "hostReport.lock"), reader.ReadBoolean(), reader.ReadInt64(), reader.ReadInt64());

    static ScheduleInfo ReadSchedule(ref MessagePackReader reader, ref int _) => new(
        Codec.ReadText(ref reader, Limits.Label, "hostReport.schedule"), Codec.ReadText(ref reader, SpecBytes, "hostReport.spec"),
        reader.ReadInt64() is not 0 and var next ? next : null);

    static QueueInfo ReadQueue(ref MessagePackReader reader, ref int unread)
    {
        var queue = new QueueInfo(
            QueueCodec.ReadName(ref reader), reader.ReadBoolean(), reader.ReadBoolean(), QueueCodec.ReadCount(ref reader),
            QueueCodec.ReadCount(ref reader), QueueCodec.ReadCount(ref reader), QueueCodec.ReadCount(ref reader));
        if (unread == 0) return queue;
        unread--;
        return queue with { RunningHere = QueueCodec.ReadCount(ref reader) };
    }
}
