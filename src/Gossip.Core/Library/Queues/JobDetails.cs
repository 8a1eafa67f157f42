using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Queues;

/// <summary>The steps of running a suspect alone. The numbers are stored.</summary>
enum IsolationStep : byte
{
    None,

    /// <summary>Its host waits for its other items to end. The suspect has not started.</summary>
    Requested,

    /// <summary>It has started beside items that did not end in time.</summary>
    Crowded,
    Alone,
}

/// <summary>The optional fields of an item. With <see cref="None"/> they are not encoded.</summary>
sealed record JobDetails
{
    const int Fields = 15;

    public static JobDetails None { get; } = new();

    /// <summary>The user's key. Items with the same one run one at a time, in the order of <see cref="Sequence"/>.</summary>
    public string OrderKey
    {
        get;
        init
        {
            field = value;
            KeyHash = value.Length == 0 ? 0 : Math.Max(1, StableHash.Of(value));
        }
    } = "";

    /// <summary>0 without a key. Keys that collide only wait for each other.</summary>
    public ulong KeyHash { get; private init; }

    public long Sequence { get; init; }

    /// <summary>It waits for another item with its key.</summary>
    public bool IsHeld { get; init; }

    public int Priority { get; init; }

    /// <summary>In Unix milliseconds; 0 if it is not known.</summary>
    public long EnqueuedAt { get; init; }

    /// <summary>The jobs that must still succeed before it may start.</summary>
    public JobRef[] After { get; init; } = [];

    /// <summary>The latest ones, oldest first.</summary>
    public RunRecord[] Runs { get; init; } = [];

    /// <summary>Tells a runner that has restarted from one that never got its grant.</summary>
    public ulong RunnerBoot { get; init; }

    /// <summary>If the run ends without a report, a shutdown has abandoned it, which is no crash.</summary>
    public bool IsRunnerStopping { get; init; }

    /// <summary>Counts changes within a run. They keep the item's version, by which the run's report finds it.</summary>
    public int Revision { get; init; }

    /// <summary>-1 until the handler reports progress.</summary>
    public int Percent { get; init; } = -1;

    public string Message { get; init; } = "";

    public IsolationStep Isolation { get; init; }

    /// <summary>Grows with each host that is lost while the item is isolated. See <see cref="ItemCrashRules"/>.</summary>
    public int Suspicion { get; init; }

    /// <summary>Set if the item is a schedule.</summary>
    public Recurrence? Recurrence { get; init; }

    /// <summary>A host that had not rejoined has accepted it, so its id is checked again before it starts.</summary>
    public bool IsProvisional { get; init; }

    /// <summary>Only a waiting or running item with its id makes it a duplicate.</summary>
    public bool IsUniqueWhileActive { get; init; }

    /// <summary>What the enqueue has called the job.</summary>
    public string Name { get; init; } = "";

    /// <summary>The payload of a finished item, whose body is its result. See <see cref="QueueSpec.KeepsPayloads"/>.</summary>
    public ReadOnlyMemory<byte> Payload { get; init; }

    public bool IsNone => ReferenceEquals(this, None);

    /// <summary>An upper bound of the encoded size.</summary>
    public int Size => IsNone ? 0 : 80 + (Runs.Length * RunRecord.MaxBytes) + (3 * VariableBytes) + Payload.Length;

    /// <summary>Roughly what it takes beyond an ordinary item's details, without <see cref="Payload"/>.</summary>
    public int VariableBytes
    {
        get
        {
            var bytes = OrderKey.Length + Name.Length + Message.Length + (Recurrence?.VariableBytes ?? 0);
            foreach (var parent in After) bytes += parent.VariableBytes;
            foreach (var run in Runs) bytes += run.Error.Length + run.Exception.Length + run.TraceId.Length;
            return bytes;
        }
    }

    /// <summary>Items with one key share a slot, so that one owner orders them.</summary>
    public int SlotOf(string id) => KeyHash == 0 ? QueueSlots.SlotOf(id) : (int)(KeyHash % QueueSlots.Total);

    public void Write(ref MessagePackWriter writer)
    {
        var optional = !Payload.IsEmpty ? 4 : Name.Length > 0 ? 3 : IsUniqueWhileActive ? 2 : IsProvisional ? 1 : 0;
        writer.WriteArrayHeader(Fields + optional);
        writer.Write(OrderKey);
        writer.Write(Sequence);
        writer.Write(IsHeld);
        writer.Write(Priority);
        writer.Write(EnqueuedAt);
        QueueCodec.WriteList(ref writer, After);
        QueueCodec.WriteList(ref writer, Runs);
        writer.Write(RunnerBoot);
        writer.Write(IsRunnerStopping);
        writer.Write(Revision);
        writer.Write(Percent);
        writer.Write(Message);
        writer.Write((byte)Isolation);
        writer.Write(Suspicion);
        if (Recurrence is null) writer.WriteNil();
        else Recurrence.Write(ref writer);
        if (optional >= 1) writer.Write(IsProvisional);
        if (optional >= 2) writer.Write(IsUniqueWhileActive);
        if (optional >= 3) writer.Write(Name);
        if (optional >= 4) writer.Write(Payload.Span); // Last, so that the store can find it in the record.
    }

    public static JobDetails Read(ref MessagePackReader reader, bool sharesPayload = false)
    {
        var fields = Codec.ReadArray(ref reader, Fields, "queue.details");
        var details = new JobDetails
        {
            OrderKey = Codec.ReadText(ref reader, QueueLimits.IdBytes, "queue.key"),
            Sequence = reader.ReadInt64(),
            IsHeld = reader.ReadBoolean(),
            Priority = QueueCodec.ReadPriority(ref reader),
            EnqueuedAt = QueueCodec.ReadTime(ref reader),
            After = QueueCodec.ReadList<JobRef>(ref reader),
            Runs = QueueCodec.ReadList<RunRecord>(ref reader),
            RunnerBoot = reader.ReadUInt64(),
            IsRunnerStopping = reader.ReadBoolean(),
            Revision = QueueCodec.ReadCount(ref reader),
            Percent = reader.ReadInt32(),
            Message = QueueCodec.ReadError(ref reader),
            Isolation = (IsolationStep)Codec.ReadUpTo(ref reader, (ulong)IsolationStep.Alone, "queue.isolation"),
            Suspicion = QueueCodec.ReadCount(ref reader),
            Recurrence = reader.TryReadNil() ? null : Recurrence.Read(ref reader),
            IsProvisional = fields > Fields && reader.ReadBoolean(),
            IsUniqueWhileActive = fields > Fields + 1 && reader.ReadBoolean(),
            Name = fields > Fields + 2 ? Codec.ReadText(ref reader, QueueLimits.NameBytes, "queue.jobName") : "",
            Payload = fields > Fields + 3 ? QueueCodec.ReadBody(ref reader, sharesPayload) : default,
        };
        Codec.SkipRest(ref reader, fields - Fields - 4);
        return details;
    }
}
