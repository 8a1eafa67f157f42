using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Queues;

/// <summary>The numbers are on the wire.</summary>
enum QueueOperation : byte
{
    Enqueue, Watch, Cancel, ListDead, RetryDead, DeleteDead,

    // 6 must not be used again.
    Restore = 7,

    /// <summary>Goes on while the item is a dead letter.</summary>
    WatchFinal,
    EndDelay,
    Find,

    /// <summary>Newest first, without payloads. The call's id is the text to search for.</summary>
    List,
    Describe,
    SetSchedule,
    PauseSchedule,
    ResumeSchedule,

    /// <summary>Adds the one job in <see cref="JobDetails.After"/> to a schedule's history.</summary>
    RecordTrigger,

    // See QueueSnapshots.
    BeginSnapshot, SealSnapshot, ListSnapshot, EndSnapshot,
}

/// <summary>The numbers are on the wire.</summary>
enum QueueStatus : byte { Done, Duplicate, NotFound, TooManyItems, QueueTooLarge, HostTooLarge, NotOwner, TooFewCopies, Lost }

/// <summary>One operation on a queue.</summary>
/// <param name="Ticket">Random, and the same when the call is repeated, unless another field takes its place.</param>
/// <param name="Key">The item to watch, or where the previous page has ended.</param>
/// <param name="Delay">In milliseconds.</param>
readonly record struct QueueCall(
    ulong Ticket, QueueOperation Operation, string Id, Dot Key, long Delay, string Trace, ReadOnlyMemory<byte> Body)
    : IQueueElement<QueueCall>
{
    const int Fields = 8, RestoreFields = 12, AllFields = 15;

    /// <summary>Of a listing, or where to look for an item whose id does not tell its slot.</summary>
    public QueueSlots Slots { get; init; } = QueueSlots.All;

    /// <summary>Of an item that is restored, as are <see cref="Error"/> and <see cref="IsDead"/>.</summary>
    public int Failures { get; init; }

    public string Error { get; init; } = "";

    public bool IsDead { get; init; }

    public JobDetails Details { get; init; } = JobDetails.None;

    /// <summary>Of a <see cref="QueueOperation.List"/>, as is <see cref="Limit"/>. Null for all unfinished items.</summary>
    public ItemStage? Stage { get; init; }

    public int Limit { get; init; }

    /// <summary>Replaces the ticket for an enqueue that is sent again, or that other hosts may repeat. 0 for none.</summary>
    public ulong IdempotencyKey { get; init; }

    /// <summary>Replaces the ticket for any other change that is sent again. 0 for none.</summary>
    public ulong FirstTicket { get; init; }

    /// <inheritdoc cref="QueueItem.EnqueuedBy"/>
    public ulong EnqueuedBy => IdempotencyKey == 0 ? Ticket : IdempotencyKey;

    public bool AddsItem => Operation is QueueOperation.Enqueue or QueueOperation.Restore;

    public bool RestoresUniqueJob => Operation == QueueOperation.Restore && IdempotencyKey != 0;

    public bool IsWatch => Operation is QueueOperation.Watch or QueueOperation.WatchFinal;

    public bool IsRead => IsWatch || IsListing || Operation == QueueOperation.Find;

    public bool IsSnapshot => Operation >= QueueOperation.BeginSnapshot;

    public bool IsListing => IsSnapshot || Operation is QueueOperation.ListDead or QueueOperation.List or QueueOperation.Describe;

    /// <summary>The call goes to its owner.</summary>
    public int Slot => IsListing || Slots != QueueSlots.All ? Slots.First % QueueSlots.Total : Details.SlotOf(Id);

    public int Size => 88 + (9 * OptionalFields)
        + (3 * (Id.Length + Trace.Length + Error.Length)) + Body.Length + Details.Size;

    int OptionalFields => FirstTicket != 0 ? 2 : IdempotencyKey != 0 ? 1 : 0;

    public static QueueCall Of(QueueOperation operation, string id, Dot key = default) => new(0, operation, id, key, 0, "", default);

    public void Write(ref MessagePackWriter writer)
    {
        var hasAll = Operation > QueueOperation.DeleteDead || !Details.IsNone || Slots != QueueSlots.All || OptionalFields > 0;
        writer.WriteArrayHeader(hasAll ? AllFields + OptionalFields : Fields);
        writer.Write(Ticket);
        writer.Write((byte)Operation);
        writer.Write(Id);
        QueueCodec.WriteDot(ref writer, Key);
        writer.Write(Delay);
        writer.Write(Trace);
        writer.Write(Body.Span);
        if (!hasAll) return;
        writer.Write(Slots.Bits);
        writer.Write(Failures);
        writer.Write(Error);
        writer.Write(IsDead);
        if (Details.IsNone) writer.WriteNil();
        else Details.Write(ref writer);
        if (Stage is { } stage) writer.Write((byte)stage);
        else writer.WriteNil();
        writer.Write(Limit);
        if (OptionalFields > 0) writer.Write(IdempotencyKey);
        if (OptionalFields > 1) writer.Write(FirstTicket);
    }

    public static QueueCall Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, nameof(QueueCall));
        var element = new QueueCall(
            reader.ReadUInt64(), ReadOperation(ref reader),
            Codec.ReadText(ref reader, QueueLimits.IdBytes, "queue.id"), QueueCodec.ReadDot(ref reader),
            QueueCodec.ReadDuration(ref reader), Codec.ReadText(ref reader, QueueLimits.TraceBytes, "queue.trace"),
            QueueCodec.ReadBody(ref reader));
        if (fields >= RestoreFields)
            element = element with
            {
                Slots = new QueueSlots(reader.ReadUInt64()),
                Failures = QueueCodec.ReadCount(ref reader),
                Error = Codec.ReadText(ref reader, QueueLimits.ErrorBytes, "queue.error"),
                IsDead = reader.ReadBoolean(),
            };
        if (fields >= AllFields)
            element = element with
            {
                Details = reader.TryReadNil() ? JobDetails.None : JobDetails.Read(ref reader),
                Stage = reader.TryReadNil() ? null : QueueCodec.ReadStage(ref reader),
                Limit = QueueCodec.ReadCount(ref reader),
                IdempotencyKey = fields > AllFields ? reader.ReadUInt64() : 0,
                FirstTicket = fields > AllFields + 1 ? reader.ReadUInt64() : 0,
            };
        Codec.SkipRest(ref reader, fields - (fields >= AllFields ? AllFields + 2 : fields >= RestoreFields ? RestoreFields : Fields));
        return element;
    }

    static QueueOperation ReadOperation(ref MessagePackReader reader)
    {
        var operation = (QueueOperation)Codec.ReadUpTo(ref reader, byte.MaxValue, "queue.operation");
        return Enum.IsDefined(operation) ? operation : throw Codec.Bad("queue.operation", "is unknown");
    }
}

/// <summary>The response to a call.</summary>
/// <param name="Key">The item that was enqueued, or that has the id already. Of a page: where it ends, if more may follow.</param>
/// <param name="Limit">The limit that was not met. For a lookup, the number of its <see cref="Obstacle"/>.</param>
/// <param name="Items">The watched item, or a page of a listing.</param>
readonly record struct QueueResult(ulong Ticket, QueueStatus Status, Dot Key, int Limit, QueueItem[] Items) : IQueueElement<QueueResult>
{
    const int Fields = 6;

    /// <summary>Those that a page or a search covers, or an item's slot if its id does not tell it.</summary>
    public QueueSlots Slots { get; init; } = QueueSlots.All;

    public QueueReport? Report { get; init; }

    /// <summary>In the response to <see cref="QueueOperation.Find"/> and <see cref="QueueOperation.Describe"/>.</summary>
    public QueueObstacle Obstacle => (QueueObstacle)Limit;

    public int Size => 60 + Items.Sum(item => item.Size) + (Report?.Size ?? 0);

    public static QueueResult Of(ulong ticket, QueueStatus status) => new(ticket, status, Dot.None, 0, []);

    /// <summary>Why an enqueue was rejected, and what to do.</summary>
    public string Explain(string queue) => Status == QueueStatus.TooFewCopies
        ? $"queue {queue}: fewer than {Limit} hosts can store its items (MinCopies). "
            + "Start more hosts that meet its placement options, and repeat the call with the same id"
        : $"queue {queue} is full: " + Status switch
        {
            QueueStatus.TooManyItems => $"its backlog is at the limit of {Limit} items (MaxBacklog)",
            QueueStatus.QueueTooLarge => $"its backlog is at the limit of {QueueLimits.QueueBytes >> 20} MiB",
            _ => "a host that stores it cannot move more items from its memory to its disk, which is nearly full or failing",
        } + ". Retry later, run more handlers, or delete dead letters";

    public void Write(ref MessagePackWriter writer)
    {
        writer.WriteArrayHeader(Fields + (Report is null ? Slots.Fields : 2));
        writer.Write(Ticket);
        writer.Write((byte)Status);
        QueueCodec.WriteDot(ref writer, Key);
        writer.Write(Limit);
        QueueCodec.WriteList(ref writer, Items);
        if (Report is null) Slots.WriteUnlessAll(ref writer);
        else writer.Write(Slots.Bits);
        Report?.Write(ref writer);
    }

    public static QueueResult Read(ref MessagePackReader reader)
    {
        var left = Codec.ReadArray(ref reader, Fields, nameof(QueueResult)) - Fields;
        var element = new QueueResult(
            reader.ReadUInt64(), (QueueStatus)Codec.ReadUpTo(ref reader, (ulong)QueueStatus.Lost, "queue.status"),
            QueueCodec.ReadDot(ref reader), QueueCodec.ReadCount(ref reader), QueueCodec.ReadList<QueueItem>(ref reader))
        {
            Slots = QueueSlots.ReadIfSent(ref reader, ref left),
            Report = left-- > 0 ? QueueReport.Read(ref reader) : null,
        };
        Codec.SkipRest(ref reader, left);
        return element;
    }
}

/// <summary>Calls for the owner of a queue.</summary>
readonly record struct QueueCalls(string Queue, QueueCall[] Calls) : IWireMessage<QueueCalls>
{
    const int Fields = 2;

    public static MessageKind Kind => MessageKind.QueueCalls;

    public static void Write(ref MessagePackWriter writer, in QueueCalls message)
    {
        writer.WriteArrayHeader(Fields);
        writer.Write(message.Queue);
        QueueCodec.WriteList(ref writer, message.Calls);
    }

    public static QueueCalls Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, nameof(QueueCalls));
        var message = new QueueCalls(QueueCodec.ReadName(ref reader), QueueCodec.ReadList<QueueCall>(ref reader));
        Codec.SkipRest(ref reader, fields - Fields);
        return message;
    }
}

/// <summary>The owner's responses.</summary>
readonly record struct QueueResults(string Queue, QueueResult[] Results) : IWireMessage<QueueResults>
{
    const int Fields = 2;

    public static MessageKind Kind => MessageKind.QueueResults;

    public static void Write(ref MessagePackWriter writer, in QueueResults message)
    {
        writer.WriteArrayHeader(Fields);
        writer.Write(message.Queue);
        QueueCodec.WriteList(ref writer, message.Results);
    }

    public static QueueResults Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, nameof(QueueResults));
        var message = new QueueResults(QueueCodec.ReadName(ref reader), QueueCodec.ReadList<QueueResult>(ref reader));
        Codec.SkipRest(ref reader, fields - Fields);
        return message;
    }
}
