using Gossip.Core.Primitives;

namespace Gossip.Core.Kinds;

/// <summary>The annotation that lets a Deployment or StatefulSet sleep.</summary>
static class IdleTimeout
{
    public const string Annotation = "gossip.dev/idle-timeout";

    /// <summary>Completes an error message that begins with the annotation's or option's name.</summary>
    public const string Requirement = "must be a duration from 1s to 720h, such as 30s, 5m or 1h30m";

    public static readonly TimeSpan Min = TimeSpan.FromSeconds(1), Max = TimeSpan.FromDays(30);

    public static bool AppliesTo(string kind) => kind is DeploymentKind.Kind or StatefulSetKind.Kind;

    /// <summary>Null if the text does not meet the <see cref="Requirement"/>.</summary>
    public static TimeSpan? Parse(string text) => Duration.TryRead(text, Max, out var timeout) && timeout >= Min ? timeout : null;

    /// <summary>In the largest unit that is exact.</summary>
    public static string Format(TimeSpan timeout)
    {
        if (timeout.Ticks % TimeSpan.TicksPerHour == 0) return FormattableString.Invariant($"{timeout.TotalHours}h");
        if (timeout.Ticks % TimeSpan.TicksPerMinute == 0) return FormattableString.Invariant($"{timeout.TotalMinutes}m");
        return FormattableString.Invariant($"{timeout.TotalSeconds}s");
    }

    /// <param name="annotations">An object's, as JSON.</param>
    public static TimeSpan? In(ReadOnlyMemory<byte> annotations)
    {
        // Annotations can be large, and few workloads have this one.
        if (annotations.Span.IndexOf("idle-timeout"u8) < 0) return null;
        return JsonTexts.TryParse(annotations) is { } map && JsonTexts.Text(map, Annotation) is { Length: > 0 } text ? Parse(text) : null;
    }
}
