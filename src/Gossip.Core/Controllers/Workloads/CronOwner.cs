using System.Buffers.Binary;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;

namespace Gossip.Core.Workloads;

/// <summary>Which CronJob made a Job: a cell of the Job's own, beside the owner reference that people read.</summary>
static class CronOwner
{
    const int Size = 2 * sizeof(ulong);

    public static byte[] Write(Uid cron)
    {
        var bytes = new byte[Size];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, cron.Birth.Writer.Value);
        BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(sizeof(ulong)), cron.Birth.Seq);
        return bytes;
    }

    /// <summary>Null for a Job that somebody made by hand.</summary>
    public static Uid? Of(CatalogObject job) => job.Json(Fields.Cron).Span is { Length: Size } bytes
        ? new Uid(BinaryPrimitives.ReadUInt64BigEndian(bytes), BinaryPrimitives.ReadUInt64BigEndian(bytes[sizeof(ulong)..]))
        : null;
}
