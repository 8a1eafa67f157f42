namespace Gossip;

/// <summary>The scheduler that a cron expression was written for. The same text can mean different days in each.</summary>
public enum CronDialect
{
    /// <summary>As <see cref="Hangfire"/>, with a warning in the log if another dialect reads the expression differently.</summary>
    Unspecified,

    /// <summary>Hangfire and Cronos: five fields, or six with the seconds first. 1 is Monday. Both day fields must match.</summary>
    Hangfire,

    /// <summary>Six fields with the seconds first, and an optional year. 1 is Sunday.</summary>
    Quartz,

    /// <summary>A crontab's five fields. 1 is Monday. If neither day field starts with a star, either one is enough.</summary>
    Unix,

    /// <summary>
    /// A Kubernetes CronJob's five fields. 1 is Monday. If both day fields are restricted, either one is enough. A time that daylight
    /// saving skips does not run, and one that it repeats runs twice.
    /// </summary>
    CronJob,
}
