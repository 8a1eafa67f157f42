using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Queues;

/// <summary>One run of an item: the version in which it was granted.</summary>
readonly record struct QueueRun(Dot Key, int Version) : IQueueElement<QueueRun>
{
    const int Fields = 3;

    public void Write(ref MessagePackWriter writer)
    {
        writer.WriteArrayHeader(Fields);
        QueueCodec.WriteDot(ref writer, Key);
        writer.Write(Version);
    }

    public static QueueRun Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, nameof(QueueRun));
        var element = new QueueRun(QueueCodec.ReadDot(ref reader), QueueCodec.ReadCount(ref reader));
        Codec.SkipRest(ref reader, fields - Fields);
        return element;
    }
}

/// <summary>The numbers are on the wire.</summary>
enum RunOutcome : byte
{
    Succeeded,
    Failed,

    /// <summary>The host gives the item back, and no attempt is counted.</summary>
    Released,

    /// <summary>Given back without a start.</summary>
    Declined,
    Postponed,
    FailedForGood,

    /// <summary>The host is ready for a suspect, which the owner then grants again.</summary>
    Isolated,

    /// <summary>The run goes on. Such a report is neither confirmed nor repeated.</summary>
    Progress,
}

/// <summary>How a run ended.</summary>
readonly record struct RunReport(Dot Key, int Version, RunOutcome Outcome, string Error, ReadOnlyMemory<byte> Result)
    : IQueueElement<RunReport>
{
    const int Fields = 6, AllFields = 9;

    /// <summary>By the outcome: a delay in milliseconds, an <see cref="IsolationStep"/>, or a percentage.</summary>
    public long Value { get; init; }

    /// <summary>What the handler threw, with its inner exceptions and stack traces.</summary>
    public string Exception { get; init; } = "";

    public string TraceId { get; init; } = "";

    /// <summary>For health, which is widely visible. The exception's message may hold the app's data.</summary>
    public string ExceptionType => Error.Split(':')[0];

    public bool HasDiagnostics => Exception.Length + TraceId.Length > 0;

    public int Size => 56 + (3 * (Error.Length + Exception.Length)) + TraceId.Length + Result.Length;

    public void Write(ref MessagePackWriter writer)
    {
        writer.WriteArrayHeader(HasDiagnostics ? AllFields : Value == 0 ? Fields : Fields + 1);
        QueueCodec.WriteDot(ref writer, Key);
        writer.Write(Version);
        writer.Write((byte)Outcome);
        writer.Write(Error);
        writer.Write(Result.Span);
        if (Value != 0 || HasDiagnostics) writer.Write(Value);
        if (!HasDiagnostics) return;
        writer.Write(Exception);
        writer.Write(TraceId);
    }

    public static RunReport Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, nameof(RunReport));
        var element = new RunReport(
            QueueCodec.ReadDot(ref reader), QueueCodec.ReadCount(ref reader),
            (RunOutcome)Codec.ReadUpTo(ref reader, (ulong)RunOutcome.Progress, "queue.outcome"),
            Codec.ReadText(ref reader, QueueLimits.ErrorBytes, "queue.error"), QueueCodec.ReadBody(ref reader))
        {
            Value = fields > Fields ? QueueCodec.ReadDuration(ref reader) : 0,
            Exception = fields > Fields + 1 ? QueueCodec.ReadException(ref reader) : "",
            TraceId = fields > Fields + 2 ? QueueCodec.ReadTraceId(ref reader) : "",
        };
        Codec.SkipRest(ref reader, fields - AllFields);
        return element;
    }
}

/// <summary>A host with a handler reports finished runs to the owner, and asks for as many items as it has free slots.</summary>
/// <param name="Session">From the owner's last grant, or 0.</param>
/// <param name="Seen">The number of that grant.</param>
/// <param name="IsHeartbeat">Only then <paramref name="Held"/> is filled in: the items that run or have an unconfirmed report.</param>
readonly record struct QueuePull(
    string Queue, ulong Session, ulong Seen, int Free, QueuePolicy Policy, RunReport[] Reports, bool IsHeartbeat, QueueRun[] Held)
    : IWireMessage<QueuePull>
{
    const int Fields = 8;

    /// <summary>The slots that it is about.</summary>
    public QueueSlots Slots { get; init; } = QueueSlots.All;

    /// <summary>Of the worker's process.</summary>
    public ulong Boot { get; init; }

    public static MessageKind Kind => MessageKind.QueuePull;

    public static void Write(ref MessagePackWriter writer, in QueuePull message)
    {
        writer.WriteArrayHeader(Fields + 2);
        writer.Write(message.Queue);
        writer.Write(message.Session);
        writer.Write(message.Seen);
        writer.Write(message.Free);
        message.Policy.Write(ref writer);
        QueueCodec.WriteList(ref writer, message.Reports);
        writer.Write(message.IsHeartbeat);
        QueueCodec.WriteList(ref writer, message.Held);
        writer.Write(message.Slots.Bits);
        writer.Write(message.Boot);
    }

    public static QueuePull Read(ref MessagePackReader reader)
    {
        var left = Codec.ReadArray(ref reader, Fields, nameof(QueuePull)) - Fields;
        var message = new QueuePull(
            QueueCodec.ReadName(ref reader), reader.ReadUInt64(), reader.ReadUInt64(), QueueCodec.ReadCount(ref reader),
            QueuePolicy.Read(ref reader), QueueCodec.ReadList<RunReport>(ref reader), reader.ReadBoolean(),
            QueueCodec.ReadList<QueueRun>(ref reader));
        message = message with { Slots = QueueSlots.ReadIfSent(ref reader, ref left), Boot = left-- > 0 ? reader.ReadUInt64() : 0 };
        Codec.SkipRest(ref reader, left);
        return message;
    }
}

/// <summary>The owner's items for a host to run.</summary>
/// <param name="Confirmed">Reports that all homes have stored.</param>
/// <param name="Cancelled">Runs to stop.</param>
readonly record struct QueueGrant(string Queue, ulong Session, ulong Number, QueueItem[] Items, QueueRun[] Confirmed, QueueRun[] Cancelled)
    : IWireMessage<QueueGrant>
{
    const int Fields = 6;

    /// <summary>The owner has more items that are due. Only a worker that divides its capacity is told.</summary>
    public bool HasWaiting { get; init; }

    public static MessageKind Kind => MessageKind.QueueGrant;

    public static void Write(ref MessagePackWriter writer, in QueueGrant message)
    {
        writer.WriteArrayHeader(message.HasWaiting ? Fields + 1 : Fields);
        writer.Write(message.Queue);
        writer.Write(message.Session);
        writer.Write(message.Number);
        QueueCodec.WriteList(ref writer, message.Items);
        QueueCodec.WriteList(ref writer, message.Confirmed);
        QueueCodec.WriteList(ref writer, message.Cancelled);
        if (message.HasWaiting) writer.Write(true);
    }

    public static QueueGrant Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, nameof(QueueGrant));
        var message = new QueueGrant(
            QueueCodec.ReadName(ref reader), reader.ReadUInt64(), reader.ReadUInt64(), QueueCodec.ReadList<QueueItem>(ref reader),
            QueueCodec.ReadList<QueueRun>(ref reader), QueueCodec.ReadList<QueueRun>(ref reader))
        {
            HasWaiting = fields > Fields && reader.ReadBoolean(),
        };
        Codec.SkipRest(ref reader, fields - Fields - 1);
        return message;
    }
}
