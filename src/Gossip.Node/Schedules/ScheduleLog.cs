using System.Globalization;
using Gossip.Core.Schedules;
using Microsoft.Extensions.Logging;

namespace Gossip.Node.Schedules;

/// <summary>Logs how a new schedule's expression was read, so that a wrong day is seen before it comes.</summary>
static partial class ScheduleLog
{
    /// <param name="withoutDialect">The cron expression, if the app has not said which scheduler it was written for.</param>
    public static void Describe(ILogger logger, ScheduleSpec spec, string? withoutDialect, TimeZoneInfo zone, long now)
    {
        if (withoutDialect is not null && CronAmbiguity.Explain(withoutDialect) is { } warning) LogAmbiguous(logger, spec.Name, warning);
        var next = string.Join(", ", NextRuns(spec, zone, now).Take(3));
        if (next.Length > 0) LogNextRuns(logger, spec.Name, spec.Text, next);
        else LogNeverDue(logger, spec.Name, spec.Text);
    }

    static IEnumerable<string> NextRuns(ScheduleSpec spec, TimeZoneInfo zone, long now)
    {
        for (var next = spec.NextAfter(now); next is { } at; next = spec.NextAfter(at))
            yield return TimeZoneInfo.ConvertTime(DateTimeOffset.FromUnixTimeMilliseconds(at), zone)
                .ToString("ddd yyyy-MM-dd HH:mm:ss.FFF zzz", CultureInfo.InvariantCulture);
    }

    [LoggerMessage(108, LogLevel.Warning, "schedule {Name}: {Warning}")]
    static partial void LogAmbiguous(ILogger logger, string name, string warning);

    [LoggerMessage(109, LogLevel.Information, "schedule {Name}, {Expression}, runs next on {NextRuns}")]
    static partial void LogNextRuns(ILogger logger, string name, string expression, string nextRuns);

    [LoggerMessage(110, LogLevel.Warning, "schedule {Name}, {Expression}, never comes due: it runs only when it is triggered")]
    static partial void LogNeverDue(ILogger logger, string name, string expression);
}
