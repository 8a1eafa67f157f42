using System.Text.Json;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Templates;

namespace Gossip.Core.Tables.Owners;

/// <summary>Which pods a workload selects.</summary>
static class PodSelection
{
    /// <summary>Without a selector, the template's labels are one. Null if it would select everything.</summary>
    public static Selector? Of(Func<string, ReadOnlyMemory<byte>> json, PodTemplate? template) =>
        json(Fields.Selector) is { IsEmpty: false } given && Selector.TryRead(given, out _) is { IsEmpty: false } selector ? selector
        : template is { Labels.Count: > 0 } ? new Selector(template.Labels, [])
        : null;

    /// <summary>Whether a pod with these labels would still belong to the workload that it derives from.</summary>
    public static bool Keeps(CatalogObject workload, Slot slot, Labels labels)
    {
        var kind = ObjectKinds.WorkloadOf(workload.Name)!;
        var added = kind.SharedLabelsOf(workload.Name, workload.ShownUid, slot.Id);
        if (kind is DeploymentKind && !labels.Contains(added)) return false;
        var selector = kind.RunsToEnd && workload.Json(Fields.Selector).IsEmpty
            ? new Selector(Labels.Of((JobKind.UidLabel, workload.ShownUid)), [])
            : Of(workload.Json, slot.Template);
        // A selector that never matched the pod says nothing about it.
        return selector is null || !selector.Matches(slot.Template.Labels.With(added)) || selector.Matches(labels);
    }

    public static Labels LabelsOf(CatalogObject held) =>
        JsonTexts.TryReadLabels(JsonTexts.TryParse(held.Json(Fields.Labels)) ?? default) ?? Labels.Empty;

    public static bool HasController(ReadOnlyMemory<byte> ownerReferences) =>
        !ownerReferences.IsEmpty && JsonTexts.TryParse(ownerReferences) is { ValueKind: JsonValueKind.Array } owners
        && owners.EnumerateArray().Any(owner => JsonTexts.IsTrue(owner, "controller"));
}
