using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Queues;

/// <summary>Names one item of any queue.</summary>
/// <param name="Key"><see cref="Dot.None"/> after a restore, which gives items new keys. The id then counts.</param>
readonly record struct JobRef(string Queue, string Id, Dot Key, int Slot) : IQueueElement<JobRef>
{
    const int Fields = 5;

    /// <summary>An item that waits for this job also runs if it fails or is cancelled.</summary>
    public bool AcceptsAnyEnd { get; init; }

    public int VariableBytes => 16 + Queue.Length + Id.Length;

    /// <summary>The item that an enqueue has stored or found.</summary>
    public static JobRef Of(string queue, QueueReply enqueued) => new(
        queue, enqueued.Id, enqueued.Result.Key,
        enqueued.Result.Slots == QueueSlots.All ? QueueSlots.SlotOf(enqueued.Id) : enqueued.Result.Slots.First);

    public CallQueue Call(QueueOperation operation) =>
        new(Queue, QueueCall.Of(operation, Id, Key) with { Slots = QueueSlots.UnlessImplied(Slot, Id) });

    public override string ToString() => $"{Queue}/{Id}";

    public void Write(ref MessagePackWriter writer)
    {
        writer.WriteArrayHeader(AcceptsAnyEnd ? Fields + 1 : Fields);
        writer.Write(Queue);
        writer.Write(Id);
        QueueCodec.WriteDot(ref writer, Key);
        writer.Write(Slot);
        if (AcceptsAnyEnd) writer.Write(true);
    }

    public static JobRef Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, nameof(JobRef));
        var job = new JobRef(
            QueueCodec.ReadName(ref reader), Codec.ReadText(ref reader, QueueLimits.IdBytes, "queue.id"), QueueCodec.ReadDot(ref reader),
            (int)Codec.ReadUpTo(ref reader, QueueSlots.Total - 1, "queue.slot"))
        {
            AcceptsAnyEnd = fields > Fields && reader.ReadBoolean(),
        };
        Codec.SkipRest(ref reader, fields - Fields - 1);
        return job;
    }
}
