using System.Text.Json.Nodes;
using Gossip.Core.Kinds;

namespace Gossip.Formats.Units;

/// <summary>The <c>[Timer]</c> section.</summary>
static class UnitTimer
{
    public const string Utc = "UTC";

    /// <summary>The 30th of February. A schedule is required, and a node that ignores the annotation must not use a wrong one.</summary>
    const string Never = "0 0 30 2 *";

    /// <summary>systemd's default accuracy. A run that would be later than this was missed.</summary>
    const int MaxLateSeconds = 60;

    static readonly TimeSpan MaxInterval = TimeSpan.FromDays(365);

    /// <summary>The service that it starts. Null after an error.</summary>
    public static UnitName? ServiceOf(Unit timer)
    {
        if (timer.Last("Unit") is not { } entry) return timer.Name with { Type = UnitName.Service };
        if (timer.Expand(entry, entry.Value) is not { } text) return null;
        if (UnitName.Parse(text) is { Type: UnitName.Service } name)
            return name.IsTemplate ? name with { Instance = timer.Name.Instance ?? timer.Name.Prefix } : name;
        timer.Invalid(entry, text, "the name of a service");
        return null;
    }

    /// <summary>The IANA name of this machine's zone, which <c>TZ</c> overrides as it does for any program.</summary>
    public static string LocalZone(IReadOnlyDictionary<string, string> environment)
    {
        var named = environment.GetValueOrDefault("TZ", "").TrimStart(':');
        var zone = TimeZoneInfo.TryFindSystemTimeZoneById(named, out var found) ? found : TimeZoneInfo.Local;

        // .NET takes a POSIX rule, such as JST-9, for UTC. A timer that needs this zone is rejected for its unknown name.
        var isPosixRule = found is null && !named.StartsWith('/') && named.AsSpan().ContainsAnyInRange('1', '9');
        if (isPosixRule) return named;
        if (zone.BaseUtcOffset == TimeSpan.Zero && zone.GetAdjustmentRules().Length == 0) return Utc;
        return !zone.HasIanaId && TimeZoneInfo.TryConvertWindowsIdToIanaId(zone.Id, out var iana) ? iana : zone.Id;
    }

    /// <param name="zone">For the times that name none.</param>
    public static void ApplyTo(JsonObject cronJob, Unit timer, string zone)
    {
        var entries = timer.All("OnCalendar", "OnActiveSec", "OnBootSec", "OnStartupSec", "OnUnitActiveSec", "OnUnitInactiveSec");
        if (entries.Count == 0) timer.Error(null, "never elapses: add OnCalendar= or OnUnitActiveSec= to its [Timer] section");
        if (entries.Count > TimerSchedule.MaxEntries) timer.Error(entries[^1], $"is one of more than {TimerSchedule.MaxEntries} times");
        var (times, spec) = (Intervals(timer, entries), UnitPod.At(cronJob, "spec"));
        spec["schedule"] = Never;
        foreach (var entry in entries.Where(entry => entry.Key == "OnCalendar"))
        {
            if (timer.Expand(entry, entry.Value) is not { } text) continue;
            if (CalendarEvent.Parse(text) is not { } calendar)
            {
                timer.Invalid(entry, text, "a calendar event in whole seconds, such as 'daily' or 'Mon..Fri *-*-* 08:30 Europe/Berlin'");
                continue;
            }
            if (zone != Utc && !calendar.NamesZone && text[0] != '@')
            {
                text = $"{text} {zone}";
                if (CalendarEvent.Parse(text) is { } local) calendar = local;
                else timer.Error(entry, $"is in this machine's time zone, whose name '{zone}' is unknown: add one such as Europe/Berlin");
            }
            if (calendar.NextAfter(DateTimeOffset.UnixEpoch) is null) timer.Warn(entry, "names a day that does not exist");
            times.Add(text);
            if (entries.Count > 1 || calendar.ToCron() is not { } cron) continue;
            spec["schedule"] = cron;
            if (calendar.Zone.Id != TimeZoneInfo.Utc.Id) spec["timeZone"] = calendar.Zone.Id;
        }
        cronJob.WithAnnotation(TimerSchedule.Key, string.Join("; ", times));
        if (CountsFromEnd(timer, entries)) cronJob.WithAnnotation(TimerSchedule.FromEndKey, "true");
        spec["concurrencyPolicy"] = "Forbid";
        var hasCalendar = entries.Exists(entry => entry.Key == "OnCalendar");
        if (!timer.IsTrue("Persistent") && hasCalendar) spec["startingDeadlineSeconds"] = MaxLateSeconds;
    }

    /// <summary>A schedule has one repeating interval, so it counts either from starts or from ends.</summary>
    static bool CountsFromEnd(Unit timer, List<UnitEntry> entries)
    {
        if (entries.Find(entry => entry.Key == "OnUnitInactiveSec") is not { } inactive) return false;
        if (entries.Exists(entry => entry.Key == "OnUnitActiveSec"))
            timer.Error(inactive, "cannot be combined with OnUnitActiveSec=: remove one of them");
        return true;
    }

    /// <summary>A cluster does not boot, so every delay counts from when the timer is first applied.</summary>
    static List<string> Intervals(Unit timer, List<UnitEntry> entries)
    {
        List<long> delays = [], periods = [];
        foreach (var entry in entries.Where(entry => entry.Key != "OnCalendar"))
        {
            var repeats = entry.Key is "OnUnitActiveSec" or "OnUnitInactiveSec";
            if (timer.Span(entry) is not { } span) continue;
            if (span > MaxInterval || repeats && span.TotalSeconds < 1) timer.Invalid(entry, entry.Value, "between a second and a year");
            else (repeats ? periods : delays).Add(Math.Max(1, (long)Math.Ceiling(span.TotalSeconds)));
            if (entry.Key == "OnUnitActiveSec" && entries.Exists(other => other.Key == "OnCalendar"))
                timer.Warn(entry, "is not reset by the runs of OnCalendar=");
        }
        delays.Sort();
        if (periods.Count == 0) return delays.ConvertAll(delay => $"+{delay}s");
        return [$"+{delays.FirstOrDefault(periods.Min())}s/{periods.Min()}s", .. delays.Skip(1).Select(delay => $"+{delay}s")];
    }
}
