using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json;
using Gossip.Core.Primitives;

namespace Gossip.Core.Kinds;

/// <summary>What a rule makes of a failure; Kubernetes' words.</summary>
enum FailureAction : byte
{
    /// <summary>As without a rule: it counts, and another run may make up for it.</summary>
    Count,

    /// <summary>Another run makes up for it, and it does not count.</summary>
    Ignore,

    /// <summary>Its index has failed; the others go on.</summary>
    FailIndex,

    /// <summary>The whole Job has failed.</summary>
    FailJob,
}

/// <summary>How a pod failed, as far as rules ask.</summary>
/// <param name="Pod">Its name with its namespace, for people.</param>
/// <param name="Ended">Its containers that ended, with their exit codes.</param>
/// <param name="IsDisrupted">It was not its own doing: it was evicted, preempted or driven out (the condition DisruptionTarget).</param>
readonly record struct PodFailure(string Pod, ImmutableArray<(string Container, int ExitCode)> Ended, bool IsDisrupted);

/// <param name="Container">Empty for any.</param>
/// <param name="Codes">Empty for a rule of disruptions.</param>
/// <param name="IsOther">Any code but these, and but 0.</param>
readonly record struct FailureRule(FailureAction Action, string Container, ImmutableArray<int> Codes, bool IsOther);

/// <summary>A Job's <c>podFailurePolicy</c>: the first rule that fits a failure says what it means.</summary>
readonly record struct FailurePolicy(ImmutableArray<FailureRule?> Rules)
{
    public const string Field = "spec.podFailurePolicy";

    /// <summary>The condition of a pod that was disrupted; no pod here has another that rules could ask for.</summary>
    public const string Disrupted = "DisruptionTarget";

    /// <summary>A rule that this version does not know fits nothing, as Kubernetes wants it.</summary>
    public static FailurePolicy Read(ReadOnlyMemory<byte> json) => new([.. JsonTexts.ItemsOf(json, "rules").Select(ReadRule)]);

    /// <summary>What the first rule that fits says, and why, for people; null when none fits.</summary>
    public (FailureAction Action, string Why)? Judge(PodFailure failure)
    {
        for (var i = 0; i < Rules.Length; i++)
        {
            if (Rules[i] is not { } rule || Find(rule, failure) is not { } found) continue;
            return (rule.Action, string.Create(CultureInfo.InvariantCulture, $"{found} matching {rule.Action} rule at index {i}"));
        }
        return null;
    }

    static string? Find(in FailureRule rule, PodFailure failure)
    {
        if (rule.Codes.IsEmpty) return failure.IsDisrupted ? $"Pod {failure.Pod} has condition {Disrupted}" : null;
        foreach (var (container, code) in failure.Ended)
            if (code != 0 && rule.Codes.Contains(code) != rule.IsOther && (rule.Container.Length == 0 || rule.Container == container))
                return string.Create(
                    CultureInfo.InvariantCulture, $"Container {container} for pod {failure.Pod} failed with exit code {code}");
        return null;
    }

    static FailureRule? ReadRule(JsonElement rule)
    {
        if (!Enum.TryParse<FailureAction>(JsonTexts.Text(rule, "action"), out var action)) return null;
        if (JsonTexts.Member(rule, "onExitCodes", JsonValueKind.Object) is not { } codes)
            return JsonTexts.Member(rule, "onPodConditions", JsonValueKind.Array) is { } conditions
                && conditions.EnumerateArray().Any(one =>
                    JsonTexts.Text(one, "type") == Disrupted && JsonTexts.Text(one, "status") is null or "True")
                ? new FailureRule(action, "", [], IsOther: false)
                : null;
        if (JsonTexts.Member(codes, "values", JsonValueKind.Array) is not { } values || values.GetArrayLength() == 0) return null;
        return new FailureRule(
            action, JsonTexts.Text(codes, "containerName") ?? "",
            [
                .. values.EnumerateArray()
                    .Select(value => value.ValueKind == JsonValueKind.Number && value.TryGetInt32(out var code) ? code : 0),
            ],
            JsonTexts.Text(codes, "operator") == "NotIn");
    }
}
