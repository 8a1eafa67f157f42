using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Templates;

namespace Gossip.Core.Tables;

/// <summary>What the annotation <c>gossip.dev/rebalance</c> says on a workload, on its template and on its pods together.</summary>
static class RebalanceChoice
{
    /// <summary>False if any of them says anything but "true", else true if one says that. Null if none has the annotation.</summary>
    /// <param name="run">Null for the slot's latest.</param>
    public static bool? Of(Slot slot, CatalogObject? workload, Epoch? run = null)
    {
        var onPod = slot.Edits?.GetValueOrDefault(run ?? slot.LatestEpoch)?.Annotations[AnnotationReader.Rebalance];
        bool? choice = null;
        foreach (var text in (ReadOnlySpan<string?>)[OnWorkload(workload), slot.Template.Annotations[AnnotationReader.Rebalance], onPod])
        {
            if (text is not (null or "true")) return false;
            if (text is not null) choice = true;
        }
        return choice;
    }

    /// <summary>For people, of a pod whose choice is false.</summary>
    public static string WhereRefused(Slot slot, CatalogObject? workload) =>
        OnWorkload(workload) is not (null or "true") and var text ? $"\"{text}\" on its {slot.Workload.Kind}"
        : slot.Template.Annotations[AnnotationReader.Rebalance] == "false" ? "\"false\" in its template"
        : "not \"true\" on the pod";

    /// <summary>Searching first spares nearly every pod a parse.</summary>
    static string? OnWorkload(CatalogObject? workload)
    {
        var json = workload?.Json(Fields.Annotations) ?? default;
        return json.Span.IndexOf("rebalance\""u8) >= 0 && JsonTexts.TryParse(json) is { } annotations
            ? JsonTexts.Text(annotations, AnnotationReader.Rebalance)
            : null;
    }
}
