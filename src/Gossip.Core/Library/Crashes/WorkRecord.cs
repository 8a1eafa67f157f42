using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Crashes;

enum WorkState : byte { Idle, Waiting, Running }

/// <summary>What a host says of a piece of work. A dying process reports nothing, so it says beforehand what its death means.</summary>
readonly record struct WorkStatus(HostBoot Host, WorkState State, CrashHistory History, CrashHistory IfLost);

/// <summary>The latest status of a <see cref="BeginWork.Key"/>.</summary>
/// <param name="At">When it was written, in Unix milliseconds.</param>
sealed record WorkRecord(string Key, long Version, long At, WorkStatus Status)
{
    /// <summary>"KIND NAME", which the shards of a set and the replicas of a workload share.</summary>
    public static string SetOf(string key) => key.Split('/')[0];

    /// <summary>Of equal versions the earlier wins, because the later writer did not know of it.</summary>
    public bool Overrides(WorkRecord other) =>
        (Version, other.At, Status.Host.Node.Value).CompareTo((other.Version, At, other.Status.Host.Node.Value)) > 0;
}

/// <summary>Records for a peer, which responds with those that it has newer. A record is also stored in this form.</summary>
/// <param name="Batch">The response repeats it. Zero if the sender waits for none.</param>
readonly record struct WorkRecords(long Batch, bool IsResponse, WorkRecord[] Records) : IWireMessage<WorkRecords>
{
    /// <summary>At most 320 bytes each.</summary>
    public const int MaxRecords = 128;

    /// <summary>A kind and two DNS labels.</summary>
    const int MaxKeyBytes = 140;

    public static MessageKind Kind => MessageKind.WorkRecords;

    public static void Write(ref MessagePackWriter writer, in WorkRecords message)
    {
        writer.WriteArrayHeader(3);
        writer.Write(message.Batch);
        writer.Write(message.IsResponse);
        writer.WriteArrayHeader(message.Records.Length);
        foreach (var (key, version, at, status) in message.Records)
        {
            writer.WriteArrayHeader(8);
            writer.Write(key);
            writer.Write(version);
            writer.Write(at);
            writer.Write(status.Host.Node.Value);
            writer.Write(status.Host.Boot);
            writer.Write((byte)status.State);
            WriteHistory(ref writer, status.History);
            WriteHistory(ref writer, status.IfLost);
        }
    }

    public static WorkRecords Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, 3, "work");
        var message = new WorkRecords(
            ReadLong(ref reader), reader.ReadBoolean(), new WorkRecord[Codec.ReadCount(ref reader, MaxRecords, "work.records")]);
        foreach (ref var record in message.Records.AsSpan())
        {
            var its = Codec.ReadArray(ref reader, 8, "work.record");
            record = new WorkRecord(
                Codec.ReadText(ref reader, MaxKeyBytes, "work.key"), ReadLong(ref reader), ReadLong(ref reader),
                new WorkStatus(
                    ReadHost(ref reader), (WorkState)ReadInt(ref reader, (int)WorkState.Running), ReadHistory(ref reader),
                    ReadHistory(ref reader)));
            Codec.SkipRest(ref reader, its - 8);
        }
        Codec.SkipRest(ref reader, fields - 3);
        return message;
    }

    static void WriteHistory(ref MessagePackWriter writer, in CrashHistory history)
    {
        writer.WriteArrayHeader(10);
        writer.Write(history.Score);
        writer.Write(history.Strikes);
        writer.Write(history.Stage);
        writer.Write(history.TrialSize);
        writer.Write(history.At);
        writer.Write(history.Victim.Node.Value);
        writer.Write(history.Victim.Boot);
        writer.Write(history.Tick);
        writer.Write(history.Build);
        writer.Write(history.OtherBuild);
    }

    static CrashHistory ReadHistory(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, 10, "work.history");
        var history = new CrashHistory(
            ReadInt(ref reader, CrashHistory.MaxCount), ReadInt(ref reader, CrashHistory.MaxCount),
            ReadInt(ref reader, CrashHistory.StageEnds.Length - 1), ReadInt(ref reader, int.MaxValue), ReadLong(ref reader),
            ReadHost(ref reader), ReadLong(ref reader), reader.ReadUInt64(), reader.ReadUInt64());
        Codec.SkipRest(ref reader, fields - 10);
        return history;
    }

    static HostBoot ReadHost(ref MessagePackReader reader) => new(new NodeId(reader.ReadUInt64()), reader.ReadUInt64());

    static int ReadInt(ref MessagePackReader reader, int max) => (int)Codec.ReadUpTo(ref reader, (ulong)max, "work.count");

    static long ReadLong(ref MessagePackReader reader) => (long)Codec.ReadUpTo(ref reader, 1UL << 60, "work.number");
}
