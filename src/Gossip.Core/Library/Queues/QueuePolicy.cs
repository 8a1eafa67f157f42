using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Queues;

/// <summary>What a handler's host has declared for its queue. The owner learns it from the pulls. Durations are milliseconds.</summary>
sealed record QueuePolicy(int MaxAttempts, long RetryDelay, long MaxRetryDelay, int MaxBacklog, long Retention)
{
    const int Fields = 5, LimitFields = 8, AllFields = 12, MajorityFields = 13;

    public static QueuePolicy Default { get; } = new(5, 1000, 300_000, QueueLimits.DefaultBacklog, 3_600_000);

    /// <summary>Items that may run at a time in the whole cluster; 0 for no limit.</summary>
    public int MaxRunning { get; init; }

    /// <summary>Items that may start in the whole cluster within <see cref="RatePeriod"/>; 0 for no limit.</summary>
    public int Rate { get; init; }

    public long RatePeriod { get; init; }

    /// <summary>How many more items than one may start at once, after the rate was not used up.</summary>
    public int ExtraBurst { get; init; }

    /// <summary>0 keeps dead letters for ever.</summary>
    public long DeadLetterRetention { get; init; }

    /// <summary>The host has a <see cref="RunBudget"/>, and offers nothing until it hears of waiting items.</summary>
    public bool PullsOnDemand { get; init; }

    /// <summary>The host lacks the resources for even one item.</summary>
    public bool IsHostTooSmall { get; init; }

    /// <summary>If false, each side of a partition runs the jobs that it has, with keys and limits of its own.</summary>
    public bool RequiresMajority { get; init; } = true;

    bool HasExtensions => ExtraBurst > 0 || DeadLetterRetention > 0 || PullsOnDemand || IsHostTooSmall || !RequiresMajority;

    public double StartInterval => Rate == 0 ? 0 : (double)RatePeriod / Rate;

    bool HasLimits => MaxRunning > 0 || Rate > 0;

    /// <summary>Doubles with each failure. The jitter adds up to a quarter, so that items that failed together spread out.</summary>
    /// <param name="jitter">From 0 to 1.</param>
    public long DelayAfter(int failures, double jitter) =>
        (long)Math.Min(MaxRetryDelay, RetryDelay * Math.Pow(2, Math.Min(failures - 1, 60)) * (1 + (jitter / 4)));

    public void Write(ref MessagePackWriter writer)
    {
        writer.WriteArrayHeader(!RequiresMajority ? MajorityFields : HasExtensions ? AllFields : HasLimits ? LimitFields : Fields);
        writer.Write(MaxAttempts);
        writer.Write(RetryDelay);
        writer.Write(MaxRetryDelay);
        writer.Write(MaxBacklog);
        writer.Write(Retention);
        if (!HasLimits && !HasExtensions) return;
        writer.Write(MaxRunning);
        writer.Write(Rate);
        writer.Write(RatePeriod);
        if (!HasExtensions) return;
        writer.Write(ExtraBurst);
        writer.Write(DeadLetterRetention);
        writer.Write(PullsOnDemand);
        writer.Write(IsHostTooSmall);
        if (!RequiresMajority) writer.Write(false);
    }

    public static QueuePolicy Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, "queue.policy");
        var policy = new QueuePolicy(
            QueueCodec.ReadCount(ref reader), QueueCodec.ReadDuration(ref reader), QueueCodec.ReadDuration(ref reader),
            QueueCodec.ReadCount(ref reader), QueueCodec.ReadDuration(ref reader));
        if (fields >= LimitFields)
            policy = policy with
            {
                MaxRunning = QueueCodec.ReadCount(ref reader),
                Rate = QueueCodec.ReadCount(ref reader),
                RatePeriod = QueueCodec.ReadDuration(ref reader),
            };
        if (fields >= AllFields)
            policy = policy with
            {
                ExtraBurst = QueueCodec.ReadCount(ref reader),
                DeadLetterRetention = QueueCodec.ReadDuration(ref reader),
                PullsOnDemand = reader.ReadBoolean(),
                IsHostTooSmall = reader.ReadBoolean(),
                RequiresMajority = fields < MajorityFields || reader.ReadBoolean(),
            };
        var known = fields >= AllFields ? MajorityFields : fields >= LimitFields ? LimitFields : Fields;
        Codec.SkipRest(ref reader, fields - known);
        return policy;
    }
}
