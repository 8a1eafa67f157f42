using System.Globalization;
using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Formats;
using Gossip.Formats.Applying;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Cli.Services;

/// <summary>What a pod's status says about its health.</summary>
sealed record Replica(JsonObject Pod)
{
    public string Name => Workload.NameOf(Pod);

    public string Node => Pod.Below("spec", "nodeName").AsText();

    public bool IsEnding => Pod.Below("metadata", "deletionTimestamp") is not null;

    public bool IsReady => Condition("Ready").Below("status").AsText() == "True";

    public bool IsRunning => Statuses.Any(status => status.Below("state", "running") is not null);

    /// <summary>A pod that remains after its containers have ended for good stays in the phase Running.</summary>
    public bool HasEnded => Pod.Below("status", "phase").AsText() is "Succeeded" or "Failed"
        || Pod.Annotation(RestartAnnotations.RemainKey) == "true" && Statuses.Any()
            && Statuses.All(status => status.Below("state", "terminated") is not null);

    public int Restarts => Statuses.Sum(status => Number(status["restartCount"], 0));

    public IEnumerable<JsonObject> Containers => Objects(Pod.Below("spec", "containers"));

    public IEnumerable<JsonObject> Statuses => Objects(Pod.Below("status", "containerStatuses"));

    /// <summary>Of a pod that has ended: the first that is not 0, or else 0. Null if no container ran.</summary>
    public int? ExitCode => !HasEnded ? null : AllStatuses
        .Select(status => status.Below("state", "terminated", "exitCode")).OfType<JsonNode>()
        .Select(code => (int?)Number(code, 0)).OrderBy(code => code == 0).FirstOrDefault();

    /// <summary>Why it does not run, or an empty text.</summary>
    public string Problem =>
        Node.Length == 0 ? HasEnded ? "" : Condition("PodScheduled").Below("message").AsText()
        : AllStatuses.Select(ProblemOf).Append(Pod.Below("status", "message").AsText()).FirstOrDefault(text => text.Length > 0, "");

    IEnumerable<JsonObject> AllStatuses => Objects(Pod.Below("status", "initContainerStatuses")).Concat(Statuses);

    public static IEnumerable<JsonObject> Objects(JsonNode? list) => (list as JsonArray ?? []).OfType<JsonObject>();

    public static int Number(JsonNode? value, int otherwise) =>
        int.TryParse(value?.ToString(), CultureInfo.InvariantCulture, out var number) ? number : otherwise;

    /// <summary>healthy (ready, by a check), running (ready, without one), unhealthy, starting, restarting, pending or exited.</summary>
    public string State(DateTimeOffset now) =>
        HasEnded ? "exited"
        : IsReady ? Containers.Any(container => container["readinessProbe"] is not null) ? "healthy" : "running"
        : Node.Length == 0 ? "pending"
        : AllStatuses.Any(IsBetweenRuns) ? "restarting"
        : Statuses.Any(status => FailsItsCheck(status, now)) ? "unhealthy"
        : "starting";

    JsonNode? Condition(string type) => Objects(Pod.Below("status", "conditions")).FirstOrDefault(each => each["type"].AsText() == type);

    static bool IsBetweenRuns(JsonObject status) => status.Below("state", "waiting", "reason").AsText() == "CrashLoopBackOff"
        || Number(status.Below("state", "terminated", "exitCode"), 0) != 0;

    /// <summary>A pod is not ready before its first check passes either, so it is unhealthy only after all the allowed failures.</summary>
    bool FailsItsCheck(JsonObject status, DateTimeOffset now)
    {
        var probe = Containers.FirstOrDefault(container => container["name"].AsText() == status["name"].AsText()).Below("readinessProbe");
        var seconds = Number(probe.Below("initialDelaySeconds"), 0)
            + (double)Number(probe.Below("periodSeconds"), 10) * Number(probe.Below("failureThreshold"), 3);
        // A Compose service's startup probe never gives up, so its start period says when the failures begin to count.
        var hasStartPeriod = Duration.TryRead(Pod.Annotation(PodTrouble.StartPeriodKey), out var startPeriod);
        if (hasStartPeriod && status["started"]?.ToString() == "false") seconds += startPeriod.TotalSeconds;
        return status["ready"]?.ToString() != "true" && (hasStartPeriod || status["started"]?.ToString() != "false")
            && DateTimeOffset.TryParse(status.Below("state", "running", "startedAt").AsText(), CultureInfo.InvariantCulture, out var since)
            && (now - since).TotalSeconds > seconds;
    }

    static string ProblemOf(JsonObject status)
    {
        var waiting = status.Below("state", "waiting");
        var end = status.Below("state", "terminated") ?? (waiting is null ? null : status.Below("lastState", "terminated"));
        if (end.Below("reason").AsText() == "OOMKilled") return "out of memory";
        return waiting.Below("reason").AsText() switch
        {
            "CrashLoopBackOff" when end is not null => $"exit code {end["exitCode"]}",
            "" or "PodInitializing" or "ContainerCreating" => waiting.Below("message").AsText(),
            var reason => $"{reason}: {waiting.Below("message").AsText()}".TrimEnd(':', ' '),
        };
    }
}
