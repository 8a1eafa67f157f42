using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Queues;

/// <summary>An element of a list in a queue message.</summary>
interface IQueueElement<TSelf> where TSelf : IQueueElement<TSelf>
{
    void Write(ref MessagePackWriter writer);

    static abstract TSelf Read(ref MessagePackReader reader);
}

/// <summary>The fields that queue messages and records share.</summary>
static class QueueCodec
{
    /// <summary>Ten years in milliseconds, so that adding a duration to a time cannot overflow.</summary>
    public const long MaxDuration = 3650L * 24 * 3600 * 1000;

    public static void WriteList<T>(ref MessagePackWriter writer, T[] list) where T : IQueueElement<T>
    {
        writer.WriteArrayHeader(list.Length);
        foreach (var element in list) element.Write(ref writer);
    }

    public static T[] ReadList<T>(ref MessagePackReader reader) where T : IQueueElement<T>
    {
        var count = Codec.ReadCount(ref reader, QueueLimits.BatchCount, "queue.list");
        T[] list = count == 0 ? [] : new T[count];
        for (var i = 0; i < count; i++) list[i] = T.Read(ref reader);
        return list;
    }

    /// <summary>Two fields of the array around it.</summary>
    public static void WriteDot(ref MessagePackWriter writer, Dot dot)
    {
        writer.Write(dot.Writer.Value);
        writer.Write(dot.Seq);
    }

    public static Dot ReadDot(ref MessagePackReader reader) =>
        new(new WriterId(reader.ReadUInt64()), Codec.ReadUpTo(ref reader, long.MaxValue, "queue.seq"));

    public static string ReadName(ref MessagePackReader reader) => Codec.ReadText(ref reader, Limits.Label, "queue.name");

    public static long ReadDuration(ref MessagePackReader reader) => (long)Codec.ReadUpTo(ref reader, MaxDuration, "queue.duration");

    public static int ReadCount(ref MessagePackReader reader) => (int)Codec.ReadUpTo(ref reader, int.MaxValue, "queue.count");

    /// <summary>Unix milliseconds, which may come from a wrong clock.</summary>
    public static long ReadTime(ref MessagePackReader reader) =>
        Math.Clamp(reader.ReadInt64(), 0, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds());

    public static string ReadError(ref MessagePackReader reader) => Codec.ReadText(ref reader, QueueLimits.ErrorBytes, "queue.error");

    public static string ReadException(ref MessagePackReader reader) =>
        Codec.ReadText(ref reader, QueueLimits.ExceptionBytes, "queue.exception");

    public static string ReadTraceId(ref MessagePackReader reader) => Codec.ReadText(ref reader, QueueLimits.TraceIdBytes, "queue.traceId");

    public static ItemStage ReadStage(ref MessagePackReader reader) =>
        (ItemStage)Codec.ReadUpTo(ref reader, (ulong)ItemStage.Cancelled, "queue.stage");

    public static int ReadPriority(ref MessagePackReader reader) =>
        Math.Clamp(reader.ReadInt32(), -QueueLimits.MaxPriority, QueueLimits.MaxPriority);

    /// <summary>A copy, because a message's bytes are reused after the turn.</summary>
    public static byte[] ReadBody(ref MessagePackReader reader) => WireBytes.Read(ref reader, QueueLimits.BodyBytes).ToArray();

    /// <param name="sharesMemory">The reader's bytes are a record, which stays.</param>
    public static ReadOnlyMemory<byte> ReadBody(ref MessagePackReader reader, bool sharesMemory) =>
        sharesMemory ? WireBytes.Read(ref reader, QueueLimits.BodyBytes) : ReadBody(ref reader);

    /// <summary>The clock is read in whole milliseconds, and an item must not start early.</summary>
    public static long WaitFor(long delay) => delay == 0 ? 0 : Math.Min(delay + 1, MaxDuration);

    public static long Milliseconds(TimeSpan duration) => Math.Clamp((long)Math.Ceiling(duration.TotalMilliseconds), 0, MaxDuration);
}
