using System.Globalization;
using System.Text.Json.Nodes;
using Gossip.Core.Templates;

namespace Gossip.Formats.Units;

/// <summary>How a service starts, stops and restarts.</summary>
sealed class ServiceLifecycle
{
    static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(90), MaxGrace = TimeSpan.FromDays(1), MaxDelay = TimeSpan.FromDays(365);

    readonly Unit unit;
    readonly List<ExecCommand> commands;
    readonly bool isOneshot, remains;

    /// <summary>forking or notify: the types that say when they are ready. Null for the others.</summary>
    readonly string? readiness;

    /// <param name="parts">The service, then its timer if it has one.</param>
    public ServiceLifecycle(IReadOnlyList<Unit> parts, bool isGlobal)
    {
        unit = parts[0];
        var hasTimer = parts.Count > 1;
        commands = ExecCommand.AllOf(unit);
        var type = unit.Choice(
            "Type", unit.Last("ExecStart") is null ? "oneshot" : "simple",
            "simple", "exec", "idle", "oneshot", "notify", "notify-reload", "dbus", "forking");
        (isOneshot, remains) = (type == "oneshot", unit.IsTrue("RemainAfterExit"));
        Restarts = new RestartRules(
            unit, isOneshot, hasConditions: Count("ExecCondition") + UnitConditions.Of(parts, "Condition").Count > 0,
            hasAssertions: UnitConditions.Of(parts, "Assert").Count > 0);
        IsJob = hasTimer || isOneshot && !remains && !isGlobal;
        readiness = type switch { "forking" => "forking", "notify" or "notify-reload" => "notify", _ => null };
        if (type == "dbus")
            unit.Warn(unit.Last("Type")!, "dbus is treated as simple: to wait until the service is ready, add an ExecStartPost=");
        if (unit.Last("ExecStart") is null && !(isOneshot && remains && unit.Last("ExecStop") is not null))
            unit.Error(null, "has no ExecStart= in a [Service] section: add the command to run");
        if (!isOneshot && Count("ExecStart") > 1) unit.Error(unit.Last("ExecStart"), "is a second command, which needs Type=oneshot");
        if (hasTimer && remains)
            unit.Error(unit.Last("RemainAfterExit"), "would keep the timer from starting the service again: remove it");
    }

    public RestartRules Restarts { get; }

    public bool IsJob { get; }

    public void ApplyTo(UnitPod pod)
    {
        var startsOnly = unit.IsTrue("PermissionsStartOnly");
        foreach (var command in commands)
            pod.Add(startsOnly && command.Phase != "ExecStart" ? command with { Prefixes = $"{command.Prefixes}+" } : command);
        pod.Set("Type", isOneshot ? "oneshot" : readiness);
        ApplyForking(pod);
        pod.Set("RemainAfterExit", remains ? "yes" : null);
        // A DaemonSet has no pod that is complete, so a global oneshot stays ready.
        pod.Set("Completion", IsJob ? "exit" : isOneshot && !remains ? "hold" : null);
        pod.Set("Success", string.Join(' ', Restarts.Clean));
        pod.Set("StartLimit", Restarts.StartLimit);
        ApplyTimeouts(pod);
        Restarts.ApplyTo(pod.Container, IsJob);
        if (unit.Span(unit.Last("RestartSec")) is { } delay && delay >= RestartAnnotations.MinDelay)
            pod.Annotations[RestartAnnotations.DelayKey] = $"{Seconds(delay < MaxDelay ? delay : MaxDelay)}s";
        if (IsJob)
        {
            pod.Spec["restartPolicy"] = "Never";
            return;
        }
        pod.Annotations[RestartAnnotations.RemainKey] = "true";
        pod.Annotations[AnnotationReader.Handover] = "stop-first";
        if (isOneshot || readiness is not null || pod.HasChecks
            || Count("ExecCondition") + Count("ExecStartPre") + Count("ExecStartPost") > 0)
            pod.Container["startupProbe"] = StartupProbe();
    }

    void ApplyForking(UnitPod pod)
    {
        pod.Forks = readiness == "forking";
        if (!pod.Forks) return;
        if (unit.Last("PIDFile") is { } entry && unit.Expand(entry, entry.Value, forRunner: true) is { } path)
            pod.Set("PIDFile", path is ['/', ..] ? path : $"/run/{path}");
        pod.Set("GuessMainPID", unit.Last("GuessMainPID") is null || unit.IsTrue("GuessMainPID") ? "yes" : null);
    }

    void ApplyTimeouts(UnitPod pod)
    {
        var stop = Timeout(DefaultTimeout, "TimeoutStopSec", "TimeoutSec");
        // No process outlives its pod, so the pod waits for one that must not be killed.
        if (unit.Last("SendSIGKILL") is not null && !unit.IsTrue("SendSIGKILL")) stop = TimeSpan.Zero;
        pod.Set("TimeoutStartSec", Seconds(Timeout(isOneshot ? TimeSpan.Zero : DefaultTimeout, "TimeoutStartSec", "TimeoutSec")));
        pod.Set("TimeoutStopSec", Seconds(stop));
        if (Timeout(TimeSpan.Zero, "RuntimeMaxSec") is { Ticks: > 0 } runtime)
        {
            if (isOneshot) unit.Warn(unit.Last("RuntimeMaxSec")!, "has no effect with Type=oneshot, as in systemd: use TimeoutStartSec=");
            else pod.Set("RuntimeMaxSec", Seconds(runtime));
        }
        pod.Set("KillSignal", $"{unit.Value(unit.Last("KillSignal"), UnitValues.Signal, "a signal such as SIGTERM") ?? 15}");
        var mode = unit.Choice("KillMode", "control-group", "mixed", "process", "none");
        if (mode is "process" or "none") unit.Warn(unit.Last("KillMode")!, $"{mode} is treated as mixed: no process outlives its pod");
        pod.Set("KillMode", mode == "control-group" ? null : "main");
        // The timeout applies to each stop command, and to the main process.
        var grace = (stop == TimeSpan.Zero ? MaxGrace : stop).TotalSeconds * (1 + Count("ExecStop") + Count("ExecStopPost"));
        pod.Spec["terminationGracePeriodSeconds"] = (int)Math.Ceiling(Math.Min(grace, MaxGrace.TotalSeconds));
    }

    /// <summary>Zero for no limit.</summary>
    TimeSpan Timeout(TimeSpan byDefault, params string[] keys) =>
        (unit.Span(unit.Last(keys)) ?? byDefault) is var span && span < MaxDelay ? span : TimeSpan.Zero;

    int Count(string phase) => commands.Count(command => command.Phase == phase);

    static string Seconds(TimeSpan span) => span.TotalSeconds.ToString("0.######", CultureInfo.InvariantCulture);

    /// <summary>It never gives up, because the runner enforces the start timeout.</summary>
    static JsonObject StartupProbe() => new()
    {
        ["exec"] = new JsonObject
        {
            ["command"] =
                UnitPod.Texts(["/bin/sh", "-c", $"[ -e {UnitRunner.StartedFile} ] || ! echo the start commands are still running"]),
        },
        ["periodSeconds"] = 1,
        ["timeoutSeconds"] = 10,
        ["failureThreshold"] = 1_000_000,
    };
}
