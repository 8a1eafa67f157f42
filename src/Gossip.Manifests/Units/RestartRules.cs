using System.Text.Json.Nodes;

namespace Gossip.Formats.Units;

/// <summary>Which exit codes of a service are clean, and which restart it. Death by signal n is the code 128 + n.</summary>
sealed class RestartRules
{
    /// <summary>SIGHUP, SIGINT, SIGPIPE and SIGTERM.</summary>
    static readonly int[] CleanSignals = [129, 130, 141, 143];

    readonly int[] restarting;

    public RestartRules(Unit unit, bool isOneshot, bool hasConditions, bool hasAssertions)
    {
        int[] skipped = hasConditions ? [UnitRunner.Skipped] : [];
        Clean = [.. ((int[])[0, .. isOneshot ? [] : CleanSignals, .. skipped, .. Statuses(unit, "SuccessExitStatus")]).Distinct().Order()];
        Policy = unit.Choice("Restart", "no", "always", "on-success", "on-failure", "on-abnormal", "on-abort", "on-watchdog");
        if (isOneshot && Policy is "always" or "on-success")
            unit.Error(unit.Last("Restart"), $"cannot be {Policy} with Type=oneshot, as in systemd: use on-failure, or a timer");
        StartLimit = StartLimitOf(unit);
        restarting = [.. Enumerable.Range(0, 256).Where(Restarts).Union(Statuses(unit, "RestartForceExitStatus"))
            .Except(Statuses(unit, "RestartPreventExitStatus")).Except(StartLimit is null ? [] : [UnitRunner.StartLimitHit])
            .Except(skipped).Except(hasAssertions ? [UnitRunner.AssertionFailed] : []).Order()];
    }

    public string Policy { get; }

    public int[] Clean { get; }

    /// <summary><c>STARTS/SECONDS</c>, which the runner enforces. Null unless the unit sets a limit.</summary>
    public string? StartLimit { get; }

    /// <summary>Overrides the pod's policy, which is Always for a service and Never for a Job.</summary>
    public void ApplyTo(JsonObject container, bool isJob)
    {
        int[] codes = isJob ? [.. restarting.Except(Clean)] : restarting;
        if (codes.Length == (isJob ? 0 : 256)) return;
        container["restartPolicy"] = "Never";
        if (codes.Length == 0) return;
        var isShort = codes.Length <= 128;
        var values = (isShort ? codes : Enumerable.Range(0, 256).Except(codes)).Select(code => (JsonNode)code);
        container["restartPolicyRules"] = new JsonArray(new JsonObject
        {
            ["action"] = "Restart",
            ["exitCodes"] = new JsonObject { ["operator"] = isShort ? "In" : "NotIn", ["values"] = new JsonArray([.. values]) },
        });
    }

    static string? StartLimitOf(Unit unit)
    {
        const int DefaultBurst = 5, DefaultSeconds = 10;
        var burst = unit.Value(unit.Last("StartLimitBurst"), text => UnitValues.Integer(text, 0, int.MaxValue), "a number");
        var interval = unit.Span(unit.Last("StartLimitIntervalSec", "StartLimitInterval"));
        if (burst is null && interval is null || burst == 0 || interval == TimeSpan.Zero) return null;
        var seconds = (int)Math.Min(Math.Ceiling(interval?.TotalSeconds ?? DefaultSeconds), int.MaxValue);
        return FormattableString.Invariant($"{burst ?? DefaultBurst}/{seconds}");
    }

    bool Restarts(int code) => Policy switch
    {
        "always" => true,
        "on-success" => Clean.Contains(code),
        "on-failure" => !Clean.Contains(code),
        "on-abnormal" => !Clean.Contains(code) && code is > 128 and <= 192 or UnitRunner.TimedOut,
        "on-abort" => !Clean.Contains(code) && code is > 128 and <= 192,
        _ => false,
    };

    static IEnumerable<int> Statuses(Unit unit, string key) => unit.Words(unit.All(key))
        .Select(each => unit.Value(each.Entry with { Value = each.Word }, UnitValues.ExitStatus, "an exit code or a signal's name"))
        .OfType<int>();
}
