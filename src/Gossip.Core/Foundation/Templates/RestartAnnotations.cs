using System.Globalization;
using Gossip.Core.Primitives;

namespace Gossip.Core.Templates;

/// <summary>What follows a container's exit, beyond its restart policy. Read on demand, so that adopted pods have it too.</summary>
static class RestartAnnotations
{
    public const string DelayKey = "gossip.dev/restart-delay", RemainKey = "gossip.dev/remain";
    public const string LimitKey = "gossip.dev/restart-limit", RerunKey = "gossip.dev/rerun";

    /// <summary>Each restart is gossiped to every node.</summary>
    public static readonly TimeSpan MinDelay = TimeSpan.FromSeconds(1);

    /// <summary>The fixed wait before each restart. Null for the usual back-off.</summary>
    public static TimeSpan? Delay(Labels annotations) =>
        annotations[DelayKey] is { } text && Duration.TryRead(text, out var delay) && delay >= MinDelay ? delay : null;

    /// <summary>Whether the pod keeps its node, and is not replaced, after its containers have ended for good.</summary>
    public static bool Remains(Labels annotations) => annotations[RemainKey] == "true";

    /// <summary>How often each container is restarted at most. Null for no limit.</summary>
    public static int? Limit(Labels annotations) =>
        int.TryParse(annotations[LimitKey], NumberStyles.None, CultureInfo.InvariantCulture, out var limit) ? limit : null;

    /// <summary>Whether a remaining container that has succeeded runs again after a reboot, as a unit does and Compose does not.</summary>
    public static bool Reruns(Labels annotations) => !Remains(annotations) || annotations[RerunKey] != "false";

    public static void Check(Labels annotations, TemplateFaults faults)
    {
        faults.RefuseIf(
            annotations[LimitKey] is not null && Limit(annotations) is null, $"metadata.annotations[{LimitKey}]", "is not a whole number");
        faults.RefuseIf(
            annotations[RerunKey] is not (null or "true" or "false"), $"metadata.annotations[{RerunKey}]", "is neither true nor false");
        faults.RefuseIf(
            annotations[DelayKey] is not null && Delay(annotations) is null, $"metadata.annotations[{DelayKey}]",
            "is not a duration of at least 1s");
        faults.RefuseIf(
            annotations[RemainKey] is not (null or "true" or "false"), $"metadata.annotations[{RemainKey}]", "is neither true nor false");
    }
}
