using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cronos;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Templates;

namespace Gossip.Core.Kinds;

/// <summary>What happens when a tick comes while the Job of an earlier one runs.</summary>
enum CronConcurrency : byte { Allow, Forbid, Replace }

/// <summary>What a CronJob says, with Kubernetes' defaults.</summary>
/// <param name="Next">Gives the first tick after a time, from that time and the CronJob's creation.</param>
/// <param name="StartWithin">A tick that is later than that is not made up for; null: however late.</param>
/// <param name="KeptSucceeded">How many Jobs that did well stay.</param>
/// <param name="KeptFailed">How many Jobs that failed stay.</param>
sealed record CronTerms(
    Func<DateTimeOffset, DateTimeOffset, DateTimeOffset?> Next, bool IsSuspended, CronConcurrency Concurrency, TimeSpan? StartWithin,
    int KeptSucceeded, int KeptFailed, ReadOnlyMemory<byte> JobTemplate)
{
    const string ScheduleField = "spec.schedule", ZoneField = "spec.timeZone", JobField = "spec.jobTemplate";
    const string ScheduledAnnotation = "batch.kubernetes.io/cronjob-scheduled-timestamp";

    /// <summary>With the value <c>false</c>, a CronJob that forbids overlap prefers to go on in a partition.</summary>
    const string RequireMajorityAnnotation = "gossip.dev/require-majority";

    /// <summary>Whether two of its Jobs may run side by side, at least in a partition.</summary>
    public bool MayOverlap { get; private init; }

    public TimeZoneInfo Zone { get; private init; } = TimeZoneInfo.Utc;

    /// <summary>When the CronJob was created. Intervals count from there.</summary>
    public DateTimeOffset Created { get; init; }

    /// <summary>The calendar, if its intervals repeat from the end of the last run; else null.</summary>
    public TimerSchedule? FromEnd { get; private init; }

    /// <summary>Null with the problem when the schedule cannot be read.</summary>
    /// <param name="json">The value of a field; empty when the object does not have it.</param>
    public static CronTerms? Read(Func<string, ReadOnlyMemory<byte>> json, out TemplateProblem problem)
    {
        problem = default;
        var zone = TimeZoneInfo.Utc;
        if (Text(json(ZoneField)) is { Length: > 0 } name && !TimeZoneInfo.TryFindSystemTimeZoneById(name, out zone!))
        {
            problem = new TemplateProblem(ZoneField, $"\"{name}\" is not a time zone known to this node: use a name like Europe/Berlin");
            return null;
        }
        var schedule = Text(json(ScheduleField));
        if (Parse(schedule, zone) is not { } next)
        {
            problem = new TemplateProblem(ScheduleField, schedule.Contains("TZ=", StringComparison.Ordinal)
                ? $"cannot name a time zone: use {ZoneField}"
                : "is neither five fields (minute hour day month weekday), nor a name like @hourly, nor an interval like @every 90m");
            return null;
        }
        TimerSchedule? timer = null;
        if (Annotation(json(Fields.Annotations), TimerSchedule.Key) is { } calendar && (timer = TimerSchedule.Parse(calendar)) is null)
        {
            problem = new TemplateProblem(
                $"metadata.annotations[{TimerSchedule.Key}]", "is not valid: write calendar events such as 'Mon *-*-* 08:00:30; hourly'");
            return null;
        }
        var fromEnd = Annotation(json(Fields.Annotations), TimerSchedule.FromEndKey);
        if (fromEnd is not (null or "false") && (fromEnd != "true" || timer is null))
        {
            problem = new TemplateProblem(
                $"metadata.annotations[{TimerSchedule.FromEndKey}]", $"must be true or false, and needs {TimerSchedule.Key}");
            return null;
        }
        var requiresMajority = RequiresMajority(json);
        if (requiresMajority is not (null or "true" or "false"))
        {
            problem = new TemplateProblem($"metadata.annotations[{RequireMajorityAnnotation}]", "is neither true nor false");
            return null;
        }
        var concurrency = Text(json("spec.concurrencyPolicy")) switch
        {
            "Forbid" => CronConcurrency.Forbid,
            "Replace" => CronConcurrency.Replace,
            _ => CronConcurrency.Allow,
        };
        var within = WorkloadSpec.ReadNumber(json("spec.startingDeadlineSeconds"), -1);
        return new CronTerms(
            timer is null ? next : timer.NextAfter, json("spec.suspend").Span.SequenceEqual("true"u8), concurrency,
            within >= 0 ? TimeSpan.FromSeconds(within) : null, WorkloadSpec.ReadNumber(json("spec.successfulJobsHistoryLimit"), 3),
            WorkloadSpec.ReadNumber(json("spec.failedJobsHistoryLimit"), 1), json(JobField))
        {
            Zone = zone,
            FromEnd = fromEnd == "true" ? timer : null,
            MayOverlap = concurrency == CronConcurrency.Allow || requiresMajority == "false",
        };
    }

    /// <summary>The annotation's text; null if there is none.</summary>
    public static string? RequiresMajority(Func<string, ReadOnlyMemory<byte>> json) =>
        Annotation(json(Fields.Annotations), RequireMajorityAnnotation);

    /// <summary>Whether a schedule is valid here and not in Kubernetes.</summary>
    public static bool IsExtension(string schedule) =>
        CronSchedule.Parse(schedule) is null && CronExpression.TryParse(schedule, CronFormat.Standard, out _);

    /// <summary>Earlier releases read schedules with Cronos. What only that accepts, such as <c>L</c>, keeps its meaning.</summary>
    public static Func<DateTimeOffset, DateTimeOffset, DateTimeOffset?>? Parse(string schedule, TimeZoneInfo zone) =>
        CronSchedule.Parse(schedule) is { } fields ? (time, _) => fields.NextAfter(time, zone)
        : CronSchedule.ParseInterval(schedule) is { } every ? new TimerSchedule([], [(every, every)]).NextAfter
        : CronExpression.TryParse(schedule, CronFormat.Standard, out var extended) ? (time, _) => extended.GetNextOccurrence(time, zone)
        : null;

    /// <summary>The last tick after one time and not after the other; null when there is none.</summary>
    public DateTimeOffset? LastWithin(DateTimeOffset after, DateTimeOffset until)
    {
        if (until <= after) return null; // this node's clock is behind that of the one that wrote the other time
        // Backwards in ever greater steps: a year of minutes is not counted to find the last.
        for (var step = TimeSpan.FromMinutes(2); ; step *= 4)
        {
            var from = until - after > step ? until - step : after;
            DateTimeOffset? last = null;
            for (var tick = NextAfter(from); tick <= until; tick = NextAfter(tick.Value)) last = tick;
            if (last is not null || from == after) return last;
        }
    }

    public DateTimeOffset? NextAfter(DateTimeOffset time) => Next(time, Created);

    /// <summary>The fields of a Job made of the template; null when it is none.</summary>
    public IReadOnlyCollection<ObjectField>? JobFields()
    {
        if (JobTemplate.IsEmpty) return null;
        var fields = new List<ObjectField>();
        try
        {
            using var document = JsonDocument.Parse(JobTemplate);
            if (JsonTexts.Member(document.RootElement, "spec", JsonValueKind.Object) is not { } spec) return null;
            foreach (var member in spec.EnumerateObject()) Add($"spec.{member.Name}", member.Value);
            if (JsonTexts.Member(document.RootElement, "metadata", JsonValueKind.Object) is not { } metadata) return fields;
            if (JsonTexts.Member(metadata, "labels", JsonValueKind.Object) is { } labels) Add(Fields.Labels, labels);
            if (JsonTexts.Member(metadata, "annotations", JsonValueKind.Object) is { } annotations) Add(Fields.Annotations, annotations);
        }
        catch (Exception broken) when (JsonTexts.IsBroken(broken))
        {
            return null;
        }
        return fields;

        void Add(string path, JsonElement value)
        {
            if (value.ValueKind != JsonValueKind.Null) fields.Add(new ObjectField(path, Encoding.UTF8.GetBytes(value.GetRawText())));
        }
    }

    /// <summary>The same for one tick, whose time is among the Job's annotations.</summary>
    public IEnumerable<ObjectField>? JobFields(DateTimeOffset tick)
    {
        if (JobFields() is not { } fields) return null;
        var given = fields.FirstOrDefault(field => field.Path == Fields.Annotations).Json;
        var annotations = given.IsEmpty ? [] : JsonNode.Parse(given.Span)!.AsObject();
        annotations[ScheduledAnnotation] = TimeZoneInfo.ConvertTime(tick, Zone)
            .ToString("yyyy-MM-ddTHH:mm:sszzz", CultureInfo.InvariantCulture).Replace("+00:00", "Z", StringComparison.Ordinal);
        return fields.Where(field => field.Path != Fields.Annotations)
            .Append(new ObjectField(Fields.Annotations, Encoding.UTF8.GetBytes(annotations.ToJsonString())));
    }

    static string? Annotation(ReadOnlyMemory<byte> annotations, string key)
    {
        if (annotations.IsEmpty) return null;
        try
        {
            using var document = JsonDocument.Parse(annotations);
            return JsonTexts.Text(document.RootElement, key);
        }
        catch (Exception broken) when (JsonTexts.IsBroken(broken))
        {
            return null;
        }
    }

    static string Text(ReadOnlyMemory<byte> json)
    {
        if (json.IsEmpty) return "";
        try
        {
            using var document = JsonDocument.Parse(json);
            return document.RootElement.ValueKind == JsonValueKind.String ? document.RootElement.GetString()! : "";
        }
        catch (Exception broken) when (JsonTexts.IsBroken(broken))
        {
            return "";
        }
    }
}
