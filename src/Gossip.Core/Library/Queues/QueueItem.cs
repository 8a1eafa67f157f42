using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Queues;

/// <summary>The numbers are stored. The last three states are final.</summary>
enum ItemState : byte { Waiting, Running, Dead, Deleted, Cancelled, Succeeded }

/// <summary>One version of an item. Of two versions, every host keeps the same one: see <see cref="Supersedes"/>.</summary>
/// <param name="Key">Given by the owner that accepted the item, and never reused.</param>
/// <param name="Id">The user's id, or a generated one. Both sides of a partition can accept the same id, under two keys.</param>
sealed record QueueItem(Dot Key, string Id) : IQueueElement<QueueItem>
{
    const int Fields = 15;

    /// <summary>In Unix seconds: November 2023. The seconds since then fit a version until 2087.</summary>
    const long VersionEpoch = 1_700_000_000, MaxTimeVersion = 2_000_000_000;

    public ItemState State { get; init; }

    /// <summary>Grows with each change.</summary>
    public int Version { get; init; }

    /// <summary>The ticket of the enqueue, so that a repeated call gets the same response.</summary>
    public ulong EnqueuedBy { get; init; }

    /// <summary>The ticket of the last call that cancelled, retried or deleted the item, or restored it as a unique job.</summary>
    public ulong ChangedBy { get; init; }

    public int Failures { get; init; }

    /// <summary>Runs that ended without a report from their host.</summary>
    public int Interruptions { get; init; }

    public NodeId Runner { get; init; }

    /// <summary>When the item entered its state.</summary>
    public WallTime Since { get; init; }

    /// <summary>Milliseconds from <see cref="Since"/> until a waiting item is due, or a final one expires.</summary>
    public long Wait { get; init; }

    public string Trace { get; init; } = "";

    /// <summary>Why the last run failed.</summary>
    public string Error { get; init; } = "";

    /// <summary>The payload. In a final state, the result or nothing.</summary>
    public ReadOnlyMemory<byte> Body { get; init; }

    public JobDetails Details { get; init; } = JobDetails.None;

    public bool IsFinal => State >= ItemState.Deleted;

    public bool IsActive => State is ItemState.Waiting or ItemState.Running;

    public bool IsAwaiting => State == ItemState.Waiting && Details.After.Length > 0;

    public int Slot => Details.SlotOf(Id);

    /// <summary>0 unless it is a schedule.</summary>
    public long EditedAt => Details.Recurrence?.EditedAt ?? 0;

    public ItemStage Stage => State switch
    {
        ItemState.Waiting => Details.IsHeld || IsAwaiting ? ItemStage.Blocked : Wait > 0 ? ItemStage.Delayed : ItemStage.Ready,
        ItemState.Running => ItemStage.Running,
        ItemState.Dead => ItemStage.Failed,
        ItemState.Succeeded => ItemStage.Succeeded,
        _ => ItemStage.Cancelled,
    };

    /// <summary>An upper bound of the encoded size.</summary>
    public int Size => 112 + (3 * (Id.Length + Trace.Length + Error.Length)) + Body.Length + Details.Size;

    /// <summary>A final state wins over any other. The last fields only break ties between the sides of a partition.</summary>
    public bool Supersedes(QueueItem other) =>
        IsFinal != other.IsFinal ? IsFinal
        : (EditedAt, Version, (byte)State, Runner.Value, Since.UnixMilliseconds, Details.Revision).CompareTo((other.EditedAt,
            other.Version, (byte)other.State, other.Runner.Value, other.Since.UnixMilliseconds, other.Details.Revision)) > 0;

    /// <summary>A change that leaves the version as it is.</summary>
    public QueueItem Revise(JobDetails details) => this with { Details = details with { Revision = Details.Revision + 1 } };

    /// <summary>The next version.</summary>
    public QueueItem To(ItemState state, WallTime now, long wait = 0) =>
        this with { State = state, Version = Version + 1, Runner = NodeId.None, Since = now, Wait = wait };

    /// <summary>A version that outranks the few which another side may have made some seconds ago.</summary>
    public QueueItem WithVersionFrom(WallTime now) =>
        this with { Version = (int)Math.Max(Version, Math.Min((now.UnixMilliseconds / 1000) - VersionEpoch, MaxTimeVersion)) };

    public QueueItem Finish(ItemState state, WallTime now, long retention, ReadOnlyMemory<byte> result = default) =>
        To(state, now, retention) with { Trace = "", Error = "", Body = result };

    /// <summary>With a kept payload removed, or replaced by the same bytes elsewhere in memory.</summary>
    public QueueItem WithPayload(ReadOnlyMemory<byte> payload) =>
        Details.Payload.IsEmpty ? this : this with { Details = Details with { Payload = payload } };

    /// <summary>Adds what this version must keep of the one before it. Every home does so.</summary>
    public QueueItem Inherit(QueueItem earlier, bool keepsPayload)
    {
        var details = Details;
        if (earlier.Details.Name.Length > 0 && details.Name.Length == 0) details = details with { Name = earlier.Details.Name };
        var hasLostPayload = keepsPayload && IsFinal && details.Payload.IsEmpty;
        if (hasLostPayload) details = details with { Payload = earlier.IsFinal ? earlier.Details.Payload : earlier.Body };
        return ReferenceEquals(details, Details) ? this : this with { Details = details };
    }

    /// <param name="body">The payload within the record.</param>
    public byte[] Encode(out ReadOnlyMemory<byte> body)
    {
        var buffer = Codec.Scratch();
        var writer = new MessagePackWriter(buffer);
        WriteUpToDetails(ref writer);
        writer.Flush();
        var bodyEnd = buffer.Written.Length;
        if (!Details.IsNone) Details.Write(ref writer);
        writer.Flush();
        var record = buffer.Written.ToArray();
        body = record.AsMemory(bodyEnd - Body.Length, Body.Length);
        return record;
    }

    /// <summary>The payload shares the record's memory.</summary>
    public static QueueItem Decode(ReadOnlyMemory<byte> record)
    {
        var reader = new MessagePackReader(record);
        return Read(ref reader, sharesBody: true);
    }

    public void Write(ref MessagePackWriter writer)
    {
        WriteUpToDetails(ref writer);
        if (!Details.IsNone) Details.Write(ref writer);
    }

    public static QueueItem Read(ref MessagePackReader reader) => Read(ref reader, sharesBody: false);

    void WriteUpToDetails(ref MessagePackWriter writer)
    {
        writer.WriteArrayHeader(Details.IsNone ? Fields : Fields + 1);
        QueueCodec.WriteDot(ref writer, Key);
        writer.Write(Id);
        writer.Write((byte)State);
        writer.Write(Version);
        writer.Write(EnqueuedBy);
        writer.Write(ChangedBy);
        writer.Write(Failures);
        writer.Write(Interruptions);
        writer.Write(Runner.Value);
        writer.Write(Since.UnixMilliseconds);
        writer.Write(Wait);
        writer.Write(Trace);
        writer.Write(Error);
        writer.Write(Body.Span); // Last, so that the store can find it in the record.
    }

    static QueueItem Read(ref MessagePackReader reader, bool sharesBody)
    {
        var fields = Codec.ReadArray(ref reader, Fields, "queue.item");
        var item = new QueueItem(QueueCodec.ReadDot(ref reader), Codec.ReadText(ref reader, QueueLimits.IdBytes, "queue.id"))
        {
            State = (ItemState)Codec.ReadUpTo(ref reader, (ulong)ItemState.Succeeded, "queue.state"),
            Version = QueueCodec.ReadCount(ref reader),
            EnqueuedBy = reader.ReadUInt64(),
            ChangedBy = reader.ReadUInt64(),
            Failures = QueueCodec.ReadCount(ref reader),
            Interruptions = QueueCodec.ReadCount(ref reader),
            Runner = new NodeId(reader.ReadUInt64()),
            Since = new WallTime(reader.ReadInt64()),
            Wait = QueueCodec.ReadDuration(ref reader),
            Trace = Codec.ReadText(ref reader, QueueLimits.TraceBytes, "queue.trace"),
            Error = Codec.ReadText(ref reader, QueueLimits.ErrorBytes, "queue.error"),
            Body = QueueCodec.ReadBody(ref reader, sharesBody),
            Details = fields > Fields ? JobDetails.Read(ref reader, sharesBody) : JobDetails.None,
        };
        Codec.SkipRest(ref reader, fields - Fields - 1);
        return item;
    }
}
