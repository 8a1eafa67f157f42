using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;

namespace Gossip.Core.Backups;

/// <summary>When backups are due. Times are Unix milliseconds, and the schedule is in UTC.</summary>
sealed record BackupSchedule(string Text, Func<DateTimeOffset, DateTimeOffset?> Next)
{
    /// <summary>Has the repository, its credentials, the schedule and the retention.</summary>
    public static readonly ObjectName Settings = new(SecretKind.Kind, "kube-system", "gossip-backup");

    public const string Key = "schedule";

    const long Second = 1000, Minute = 60 * Second, Day = 24 * 60 * Minute;

    /// <summary>Null unless it is a CronJob's schedule that has a next time.</summary>
    public static BackupSchedule? Parse(string text) =>
        CronSchedule.Parse(text) is { } cron && cron.NextAfter(DateTimeOffset.UnixEpoch, TimeZoneInfo.Utc) is not null
            ? new(text, after => cron.NextAfter(after, TimeZoneInfo.Utc))
            : CronSchedule.ParseInterval(text) is { } every ? new(text, after => after + every) : null;

    /// <summary>A value of the Secret; empty if it has none.</summary>
    public static string Setting(Func<string, ReadOnlyMemory<byte>> secret, string key)
    {
        var text = BackupStatus.Value(secret, key);
        var bytes = new byte[text.Length];
        return Convert.TryFromBase64String(text, bytes, out var count) ? Encoding.UTF8.GetString(bytes, 0, count) : "";
    }

    /// <summary>Ticks that pass during a backup are skipped. A failed one is repeated after 15 s, 2 min, 16 min, and so on.</summary>
    public long DueAt(BackupStatus status)
    {
        var tick = After(Math.Max(status.Since, status.EndedAt));
        return status.Failures == 0 ? tick : Math.Min(tick, status.EndedAt + (15 * Second << 3 * Math.Min(status.Failures - 1, 6)));
    }

    /// <summary>The tick whose backup should have succeeded by now; null if there is none. One that runs gets one interval.</summary>
    public long? MissedTick(BackupStatus status, long now)
    {
        var tick = After(Math.Max(status.Since, status.GoodEndedAt));
        var grace = status.Node.Length == 0 ? Minute : Math.Clamp(After(tick) - tick, 5 * Minute, Day);
        return now - tick > grace ? tick : null;
    }

    long After(long time) => (Next(DateTimeOffset.FromUnixTimeMilliseconds(time)) ?? DateTimeOffset.MaxValue.AddYears(-999))
        .ToUnixTimeMilliseconds();
}
