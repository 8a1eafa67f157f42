using System.Text;
using System.Text.Json;
using Cronos;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Templates;

namespace Gossip.Core.Kinds;

/// <summary>What happens when a tick comes while the Job of an earlier one runs.</summary>
enum CronConcurrency : byte { Allow, Forbid, Replace }

/// <summary>What a CronJob says, with Kubernetes' defaults. Cronos computes the times, also in hours that come twice or never.</summary>
/// <param name="StartWithin">A tick that is later than that is not made up for; null: however late.</param>
/// <param name="KeptSucceeded">How many Jobs that did well stay.</param>
/// <param name="KeptFailed">How many Jobs that failed stay.</param>
sealed record CronTerms(
    CronExpression Schedule, TimeZoneInfo Zone, bool IsSuspended, CronConcurrency Concurrency, TimeSpan? StartWithin, int KeptSucceeded,
    int KeptFailed, ReadOnlyMemory<byte> JobTemplate)
{
    const string ScheduleField = "spec.schedule", ZoneField = "spec.timeZone", JobField = "spec.jobTemplate";

    /// <summary>If set, it takes the place of <see cref="Schedule"/>.</summary>
    public TimerSchedule? Timer { get; init; }

    /// <summary>When the CronJob was created. The timer's intervals count from there.</summary>
    public DateTimeOffset Created { get; init; }

    /// <summary>Null with the problem when the schedule cannot be read.</summary>
    /// <param name="json">The value of a field; empty when the object does not have it.</param>
    public static CronTerms? Read(Func<string, ReadOnlyMemory<byte>> json, out TemplateProblem problem)
    {
        problem = default;
        if (!CronExpression.TryParse(Text(json(ScheduleField)), CronFormat.Standard, out var schedule))
        {
            problem = new TemplateProblem(ScheduleField, "is neither five fields (minute hour day month weekday) nor a name like @hourly");
            return null;
        }
        var zone = TimeZoneInfo.Utc;
        if (Text(json(ZoneField)) is { Length: > 0 } name && !TimeZoneInfo.TryFindSystemTimeZoneById(name, out zone!))
        {
            problem = new TemplateProblem(ZoneField, $"\"{name}\" is not a time zone known to this node: use a name like Europe/Berlin");
            return null;
        }
        TimerSchedule? timer = null;
        if (Annotation(json(Fields.Annotations), TimerSchedule.Key) is { } calendar && (timer = TimerSchedule.Parse(calendar)) is null)
        {
            problem = new TemplateProblem(
                $"metadata.annotations[{TimerSchedule.Key}]", "is not valid: write calendar events such as 'Mon *-*-* 08:00:30; hourly'");
            return null;
        }
        var within = WorkloadSpec.ReadNumber(json("spec.startingDeadlineSeconds"), -1);
        return new CronTerms(
            schedule, zone, json("spec.suspend").Span.SequenceEqual("true"u8),
            Text(json("spec.concurrencyPolicy")) switch
            {
                "Forbid" => CronConcurrency.Forbid,
                "Replace" => CronConcurrency.Replace,
                _ => CronConcurrency.Allow,
            },
            within >= 0 ? TimeSpan.FromSeconds(within) : null, WorkloadSpec.ReadNumber(json("spec.successfulJobsHistoryLimit"), 3),
            WorkloadSpec.ReadNumber(json("spec.failedJobsHistoryLimit"), 1), json(JobField)) { Timer = timer };
    }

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

    public DateTimeOffset? NextAfter(DateTimeOffset time) =>
        Timer is null ? Schedule.GetNextOccurrence(time, Zone) : Timer.NextAfter(time, Created);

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
