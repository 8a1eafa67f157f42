using Gossip.Core.Primitives;

namespace Gossip.Core.Kinds;

/// <summary>A backup has no status, so it marks finished work with this annotation. A workload that has it starts as finished.</summary>
static class FinishedMark
{
    public const string Key = "gossip.dev/finished", Complete = "Complete", Failed = "Failed";

    /// <summary>Null if there is none.</summary>
    public static string? In(ReadOnlyMemory<byte> annotations) =>
        annotations.Span.IndexOf("finished"u8) >= 0 && JsonTexts.TryParse(annotations) is { } all
        && JsonTexts.Text(all, Key) is (Complete or Failed) and var mark
            ? mark
            : null;
}
