using Gossip.Core.Schedules;
using Gossip.Core.Templates;
using Gossip.Node.Work;

namespace Gossip.Node.Schedules;

/// <summary>A schedule as the host app registered it.</summary>
/// <param name="Cron">Null for an interval.</param>
sealed record Schedule(
    string Name, string? Cron, TimeSpan Interval, ScheduleOptions Options, Func<ScheduleTick, CancellationToken, Task> Run)
{
    /// <summary>Each tick takes two writes to the disks of the voters.</summary>
    static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(100);
    static readonly TimeSpan MaxInterval = TimeSpan.FromDays(366);

    public ScheduleSpec ToSpec() =>
        (Cron is null ? ScheduleSpec.Every(Name, (long)Interval.TotalMilliseconds)
            : ScheduleSpec.Cron(Name, Cron, Options.TimeZone, (CronSyntax)Options.Dialect)) with
        {
            AllowsOverlap = Options.AllowOverlap,
            NeedsMajority = Options.RequireMajority,
            Missed = Options.MissedTicks switch
            {
                MissedTicks.Skip => MissedTickRule.Skip,
                MissedTicks.RunAll => MissedTickRule.RunAll,
                _ => MissedTickRule.RunOnce,
            },
        };

    /// <summary>Null if it is valid.</summary>
    public string? Error()
    {
        if (!NameGrammar.IsDnsLabel(Name)) return "the name is not a DNS label (a-z, 0-9 and '-')";
        if (!Enum.IsDefined(Options.MissedTicks)) return $"MissedTicks: unknown value {Options.MissedTicks}";
        if (!Enum.IsDefined(Options.Dialect)) return $"Dialect: unknown value {Options.Dialect}";
        if (WorkTimeout.Error(Options.Timeout) is { } timeout) return timeout;
        if (Options.TimeZone is null) return "TimeZone must not be null";
        if (Cron is null)
            return Interval < MinInterval || Interval > MaxInterval ? $"the interval {Interval} must be from 100 ms to 366 days"
                : Options.TimeZone.Equals(TimeZoneInfo.Utc) ? null
                : "TimeZone has no effect on an interval: use a cron expression";
        try
        {
            _ = ToSpec();
            return null;
        }
        catch (FormatException invalid)
        {
            return invalid.Message;
        }
    }
}
