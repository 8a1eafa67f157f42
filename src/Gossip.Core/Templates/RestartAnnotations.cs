using Gossip.Core.Primitives;

namespace Gossip.Core.Templates;

/// <summary>What follows a container's exit, beyond its restart policy. Read on demand, so that adopted pods have it too.</summary>
static class RestartAnnotations
{
    public const string DelayKey = "gossip.dev/restart-delay", RemainKey = "gossip.dev/remain";

    /// <summary>Each restart is gossiped to every node.</summary>
    public static readonly TimeSpan MinDelay = TimeSpan.FromSeconds(1);

    /// <summary>The fixed wait before each restart. Null for the usual back-off.</summary>
    public static TimeSpan? Delay(Labels annotations) =>
        annotations[DelayKey] is { } text && Duration.TryRead(text, out var delay) && delay >= MinDelay ? delay : null;

    /// <summary>Whether the pod keeps its node, and is not replaced, after its containers have ended for good.</summary>
    public static bool Remains(Labels annotations) => annotations[RemainKey] == "true";

    public static void Check(Labels annotations, TemplateFaults faults)
    {
        faults.RefuseIf(
            annotations[DelayKey] is not null && Delay(annotations) is null, $"metadata.annotations[{DelayKey}]",
            "is not a duration of at least 1s");
        faults.RefuseIf(
            annotations[RemainKey] is not (null or "true" or "false"), $"metadata.annotations[{RemainKey}]", "is neither true nor false");
    }
}
