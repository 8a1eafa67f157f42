using Gossip.Core.Schedules;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Queues;

/// <summary>When a schedule that was added at run time ticks.</summary>
/// <param name="Zone">The id of a time zone.</param>
readonly record struct CronTiming(string Cron, CronSyntax Syntax, string Zone)
{
    public const int MaxCronBytes = 1000, MaxZoneBytes = 100;

    /// <exception cref="FormatException">The expression is invalid, or this host lacks the zone.</exception>
    public ScheduleSpec Parse() => TimeZoneInfo.TryFindSystemTimeZoneById(Zone, out var zone)
        ? ScheduleSpec.Cron("", Cron, zone, Syntax)
        : throw new FormatException($"the time zone '{Zone}' is unknown. Use an IANA id, and install tzdata on every host");
}

/// <summary>A tick in a schedule's history.</summary>
/// <param name="Outcome">Null until its job is known to have ended.</param>
readonly record struct TickRecord(long At, JobRef Job, ItemStage? Outcome, string Error) : IQueueElement<TickRecord>
{
    const int Fields = 4;

    public void Write(ref MessagePackWriter writer)
    {
        writer.WriteArrayHeader(Fields);
        writer.Write(At);
        Job.Write(ref writer);
        if (Outcome is { } outcome) writer.Write((byte)outcome);
        else writer.WriteNil();
        writer.Write(Error);
    }

    public static TickRecord Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, nameof(TickRecord));
        var tick = new TickRecord(
            QueueCodec.ReadTime(ref reader), JobRef.Read(ref reader), reader.TryReadNil() ? null : QueueCodec.ReadStage(ref reader),
            QueueCodec.ReadError(ref reader));
        Codec.SkipRest(ref reader, fields - Fields);
        return tick;
    }
}

/// <summary>What makes an item a schedule. The item's id is its name, and the item's payload that of its jobs.</summary>
sealed record Recurrence(CronTiming Timing, MissedTickRule Missed, string Queue, string OrderKey, int Priority)
{
    const int Fields = 11;
    const long NeverPaused = 1;

    public bool IsPaused { get; init; }

    /// <summary>When it was last paused or resumed; <see cref="NeverPaused"/> before that. 0 if release 0.3.0 has written it.</summary>
    public long PauseChangedAt { get; init; }

    /// <summary>Of two versions, the pause of the one with the greater number counts.</summary>
    public long PauseOrder => PauseChangedAt != 0 ? PauseChangedAt : IsPaused ? NeverPaused + 1 : NeverPaused;

    /// <summary>Orders users' changes, so that one wins over any number of ticks on the other side of a partition.</summary>
    public long EditedAt { get; init; }

    /// <summary>The first tick that is not enqueued yet, in Unix milliseconds; 0 if none will come.</summary>
    public long Next { get; init; }

    /// <summary>The latest first.</summary>
    public TickRecord[] Ticks { get; init; } = [];

    public int VariableBytes => 16 + Timing.Cron.Length + Timing.Zone.Length + Queue.Length + OrderKey.Length
        + Ticks.Sum(tick => tick.Job.VariableBytes + tick.Error.Length);

    /// <summary>The call that enqueues one of its jobs.</summary>
    public CallQueue Enqueue(string id, ReadOnlyMemory<byte> payload) => new(Queue, QueueCall.Of(QueueOperation.Enqueue, id) with
    {
        Body = payload,
        Details = OrderKey.Length == 0 && Priority == 0 ? JobDetails.None : new JobDetails { OrderKey = OrderKey, Priority = Priority },
    });

    public void Write(ref MessagePackWriter writer)
    {
        writer.WriteArrayHeader(PauseChangedAt == 0 ? Fields : Fields + 1);
        writer.Write(Timing.Cron);
        writer.Write((byte)Timing.Syntax);
        writer.Write(Timing.Zone);
        writer.Write((byte)Missed);
        writer.Write(Queue);
        writer.Write(OrderKey);
        writer.Write(Priority);
        writer.Write(IsPaused);
        writer.Write(EditedAt);
        writer.Write(Next);
        QueueCodec.WriteList(ref writer, Ticks);
        if (PauseChangedAt != 0) writer.Write(PauseChangedAt);
    }

    public static Recurrence Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, nameof(Recurrence));
        var timing = new CronTiming(
            Codec.ReadText(ref reader, CronTiming.MaxCronBytes, "schedule.cron"), (CronSyntax)reader.ReadByte(),
            Codec.ReadText(ref reader, CronTiming.MaxZoneBytes, "schedule.zone"));
        if (!Enum.IsDefined(timing.Syntax)) throw Codec.Bad("schedule.syntax", "unknown");
        var recurrence = new Recurrence(
            timing, (MissedTickRule)Codec.ReadUpTo(ref reader, (ulong)MissedTickRule.RunAll, "schedule.missed"),
            QueueCodec.ReadName(ref reader), Codec.ReadText(ref reader, QueueLimits.IdBytes, "queue.key"),
            QueueCodec.ReadPriority(ref reader))
        {
            IsPaused = reader.ReadBoolean(),
            EditedAt = QueueCodec.ReadTime(ref reader),
            Next = QueueCodec.ReadTime(ref reader),
            Ticks = QueueCodec.ReadList<TickRecord>(ref reader),
            PauseChangedAt = fields > Fields ? QueueCodec.ReadTime(ref reader) : 0,
        };
        Codec.SkipRest(ref reader, fields - Fields - 1);
        return recurrence;
    }
}
