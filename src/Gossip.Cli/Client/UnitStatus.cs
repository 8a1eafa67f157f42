using System.Globalization;
using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Formats;
using Gossip.Formats.Units;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Cli.Client;

/// <summary>A unit on one machine, or on none.</summary>
/// <param name="State">systemd's active, activating, deactivating, inactive or failed; or pending, stopped, or a timer's waiting.</param>
sealed record UnitStatus(string Unit, string State, string Machine, string Pod, string Detail)
{
    /// <summary>A node label that no node has. Selecting it stops a DaemonSet, which has no replica count.</summary>
    public const string StoppedLabel = "gossip.dev/unit-stopped";

    /// <param name="workload">Null if someone has deleted it.</param>
    public static IEnumerable<UnitStatus> Of(AppliedUnit unit, JsonObject? workload, IReadOnlyList<JsonObject> pods, DateTimeOffset now)
    {
        var service = unit.Service.ToString();
        if (workload is null) return [new(service, "inactive", "", "", $"its {unit.Workload.Kind} is gone: apply it again")];
        var isJob = unit.Workload.Kind is "Job" or "CronJob";
        var shown = isJob
            ? pods.OrderBy(pod => pod.Below("metadata", "creationTimestamp").AsText(), StringComparer.Ordinal).TakeLast(1)
            : pods;
        var stops = IsStopped(workload) && unit.Timer is null;
        var rows = shown.Select(pod => OfPod(unit, pod, stops)).OrderBy(row => row.Machine, StringComparer.Ordinal)
            .DefaultIfEmpty(new(service, stops ? "stopped" : isJob ? "inactive" : "pending", "", "",
                !stops && unit.Workload.Kind == "DaemonSet" ? "no machine matches" : ""));
        return unit.Timer is null ? rows : rows.Append(OfTimer(unit.Timer.ToString(), workload, now));
    }

    public static bool IsStopped(JsonObject workload) => workload.Below("spec", "replicas")?.ToString() == "0"
        || workload.Below("spec", "suspend")?.ToString() == "true"
        || workload.Below("spec", "template", "spec", "nodeSelector", StoppedLabel) is not null;

    static UnitStatus OfTimer(string name, JsonObject cronJob, DateTimeOffset now)
    {
        if (IsStopped(cronJob)) return new(name, "stopped", "", "", "");
        if (cronJob.Annotation(TimerSchedule.FromEndKey) == "true" && cronJob.Below("status", "lastScheduleTime") is not null)
            return new(name, "waiting", "", "", "counts from the end of the last run");
        DateTimeOffset.TryParse(cronJob.Below("metadata", "creationTimestamp").AsText(), CultureInfo.InvariantCulture, out var created);
        return TimerSchedule.Parse(cronJob.Annotation(TimerSchedule.Key))?.NextAfter(now, created) is { } next
            ? new(name, "waiting", "", "", $"next at {next.ToString("u", CultureInfo.InvariantCulture)}")
            : new(name, "inactive", "", "", "does not elapse again");
    }

    static UnitStatus OfPod(AppliedUnit unit, JsonObject pod, bool isStopping)
    {
        var machine = pod.Below("spec", "nodeName").AsText();
        var container = (pod.Below("status", "containerStatuses") as JsonArray)?.FirstOrDefault();
        var (state, detail) = container.Below("state") switch
        {
            _ when isStopping || pod.Below("metadata", "deletionTimestamp") is not null => ("deactivating", ""),
            var found when found.Below("terminated") is { } end => OfExit(unit, end),
            _ when machine.Length == 0 => ("pending", WhyUnscheduled(pod)),
            var found when found.Below("running") is not null =>
                (container.Below("ready")?.ToString() == "true" ? "active" : "activating", ""),
            var found => ("activating", found.Below("waiting", "message").AsText()),
        };
        return new(unit.Service.ToString(), state, machine, pod.Below("metadata", "name").AsText(), detail);
    }

    static (string State, string Detail) OfExit(AppliedUnit unit, JsonNode end)
    {
        var code = end.Number("exitCode");
        if (unit.Clean.Contains(code)) return ("inactive", code == UnitRunner.Skipped ? "a condition is not met" : $"exit code {code}");
        var cause = end["reason"].AsText() == "OOMKilled" ? "out of memory" : end["message"].AsText().TrimEnd().Split('\n')[^1];
        return ("failed", $"exit code {code}{(cause.Length > 0 ? ": " : "")}{cause}");
    }

    static string WhyUnscheduled(JsonObject pod) => (pod.Below("status", "conditions") as JsonArray)?
        .FirstOrDefault(condition => condition.Below("type").AsText() == "PodScheduled").Below("message").AsText() ?? "";
}
