using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Queues;

/// <summary>An owner's response to <see cref="QueueOperation.Describe"/>.</summary>
/// <param name="Counts">By <see cref="ItemStage"/>.</param>
sealed record QueueReport(bool IsPaused, int[] Counts, ActivitySample[] Activity)
{
    const int Stages = (int)ItemStage.Cancelled + 1, Fields = Stages + 2;

    public int Size => 48 + (36 * Activity.Length);

    public void Write(ref MessagePackWriter writer)
    {
        writer.WriteArrayHeader(Fields);
        foreach (var count in Counts) writer.Write(count);
        writer.Write(IsPaused);
        QueueCodec.WriteList(ref writer, Activity);
    }

    public static QueueReport Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, nameof(QueueReport));
        var counts = new int[Stages];
        for (var stage = 0; stage < Stages; stage++) counts[stage] = QueueCodec.ReadCount(ref reader);
        var report = new QueueReport(reader.ReadBoolean(), counts, QueueCodec.ReadList<ActivitySample>(ref reader));
        Codec.SkipRest(ref reader, fields - Fields);
        return report;
    }
}
