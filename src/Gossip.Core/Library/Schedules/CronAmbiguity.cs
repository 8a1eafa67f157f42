namespace Gossip.Core.Schedules;

/// <summary>Finds cron expressions that mean different days in different dialects.</summary>
static class CronAmbiguity
{
    /// <summary>More than a year of days.</summary>
    const int ComparedRuns = 400;

    /// <summary>The warning for an expression without a dialect. Null if all dialects that accept it agree.</summary>
    public static string? Explain(string text)
    {
        var fields = CronParser.Split(text);
        return Difference(fields) is { } difference && DaysOf(fields, CronSyntax.Hangfire) is not null
            ? $"the cron expression '{text}' is ambiguous: {difference}. "
                + "Set Dialect to the scheduler that it was written for, or to CronDialect.Hangfire to keep this meaning"
            : null;
    }

    static string? Difference(string[] fields) => fields switch
    {
        [_, _, "?", _, _, _] or [_, _, _, _, "?", _] =>
            "its first field is read as seconds, but its '?' stands where a format with the minutes first and the year last has it",
        [_, _, _, _, var month, var weekday] when $"{month},{weekday}".Split(',').Any(QuartzCron.HasStepAfterName) =>
            "the number after a name and a slash is read as a step, which Quartz does not do",
        [.., "*" or "?"] => null,
        [_, _, _, var day, _, _] when Differs(fields, CronSyntax.Quartz) => day is "*" or "?"
            ? "the days of the week are read with 1 as Monday, but in Quartz 1 is Sunday"
            : "both day fields must match and 1 is Monday, but in Quartz either is enough and 1 is Sunday",
        [_, _, var day, _, _] when Differs(fields, CronSyntax.CronJob) || Differs(fields, CronSyntax.Unix) => day is "*" or "?"
            ? "its step through the week runs up to 7, which is Sunday, but in a CronJob it ends on Saturday"
            : "both the day of the month and the day of the week must match, but in a CronJob or a crontab either can be enough",
        _ => null,
    };

    static bool Differs(string[] fields, CronSyntax syntax)
    {
        if (DaysOf(fields, CronSyntax.Hangfire) is not { } ours || DaysOf(fields, syntax) is not { } theirs) return false;
        DateTimeOffset? at = DateTimeOffset.UnixEpoch;
        for (var run = 0; run < ComparedRuns && at is { Year: < 2000 } after; run++)
        {
            at = ours(after);
            if (at != theirs(after)) return true;
        }
        return false;
    }

    /// <summary>The dialects agree on times of day, so those are replaced by midnight.</summary>
    static NextOccurrence? DaysOf(string[] fields, CronSyntax syntax) =>
        CronParser.TryParse([.. fields[..^3].Select(_ => "0"), .. fields[^3..]], TimeZoneInfo.Utc, syntax, out _);
}
