using Cronos;
using Gossip.Core.Kinds;

namespace Gossip.Core.Schedules;

/// <summary>Whose rules a cron expression follows. The numbers are stored, and are those of the public CronDialect.</summary>
enum CronSyntax : byte { Unspecified, Hangfire, Quartz, Unix, CronJob }

/// <summary>The first occurrence after a time; null if there is none.</summary>
delegate DateTimeOffset? NextOccurrence(DateTimeOffset after);

/// <summary>Reads a cron expression in each dialect.</summary>
static class CronParser
{
    public static string[] Split(string text) => text.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries);

    /// <exception cref="FormatException">The message quotes the expression, and names a dialect that accepts it.</exception>
    public static NextOccurrence Parse(string[] fields, TimeZoneInfo zone, CronSyntax syntax)
    {
        if (TryParse(fields, zone, syntax, out var error) is { } next) return next;
        var expected = syntax switch
        {
            CronSyntax.Quartz => " of the dialect Quartz, such as '0 0 3 ? * MON'",
            CronSyntax.Unix or CronSyntax.CronJob => $" of the dialect {syntax}, such as '0 3 * * *'",
            _ => ", such as '0 3 * * *' or, with seconds, '*/10 * * * * *'",
        };
        var hint = Enum.GetValues<CronSyntax>().Skip(1).Where(other => TryParse(fields, zone, other, out _) is not null)
            .Select(other => $". If it was written for {other}, set Dialect to CronDialect.{other}").FirstOrDefault();
        throw new FormatException($"'{string.Join(' ', fields)}' is not a cron expression{expected}: {error.TrimEnd('.')}{hint}");
    }

    public static NextOccurrence? TryParse(string[] fields, TimeZoneInfo zone, CronSyntax syntax, out string error)
    {
        error = "";
        try
        {
            return syntax switch
            {
                _ when fields is [] => throw new FormatException("it is empty"),
                CronSyntax.Unspecified or CronSyntax.Hangfire => Hangfire(fields, zone),
                CronSyntax.Quartz or CronSyntax.Unix when fields is [['@', ..]] => Hangfire(fields, zone),
                CronSyntax.Quartz => new QuartzCron(fields, zone).NextAfter,
                CronSyntax.Unix => Unix(fields, zone),
                CronSyntax.CronJob => CronJob(fields, zone),
                _ => throw new FormatException($"the dialect {syntax} is unknown"),
            };
        }
        catch (Exception invalid) when (invalid is FormatException or ArgumentException or MissingSeedException)
        {
            error = invalid is MissingSeedException ? "H is not supported: write a number" : invalid.Message;
            return null;
        }
    }

    static NextOccurrence Hangfire(string[] fields, TimeZoneInfo zone)
    {
        var cron = CronExpression.Parse(string.Join(' ', fields), fields.Length == 6 ? CronFormat.IncludeSeconds : CronFormat.Standard);
        return after => cron.GetNextOccurrence(after, zone);
    }

    /// <summary>As crontab(5): if neither day field starts with a star, either one is enough.</summary>
    static NextOccurrence Unix(string[] fields, TimeZoneInfo zone)
    {
        if (fields is not [var minute, var hour, var day, var month, var weekday]) throw new FormatException("it must have five fields");
        if (day[0] is '*' or '?' || weekday[0] is '*' or '?') return Hangfire(fields, zone);
        NextOccurrence[] both = [Hangfire([minute, hour, day, month, "*"], zone), Hangfire([minute, hour, "*", month, weekday], zone)];
        return after => both.Min(next => next(after));
    }

    static NextOccurrence CronJob(string[] fields, TimeZoneInfo zone)
    {
        var next = CronTerms.Parse(string.Join(' ', fields), zone)
            ?? throw new FormatException("it must have five valid fields (minute hour day month weekday)");
        return after => next(after, DateTimeOffset.UnixEpoch);
    }
}
