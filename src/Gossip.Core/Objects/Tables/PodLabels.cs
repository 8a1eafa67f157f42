using System.Collections.Immutable;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;

namespace Gossip.Core.Tables;

/// <summary>Gives each slot the metadata that users wrote to its pods.</summary>
sealed class PodLabels(KeyedSet<PodId, Slot> slots) : ITableObserver
{
    readonly Dictionary<PodId, ImmutableSortedDictionary<Epoch, PodMetadata>> edits = []; // looked up only; may arrive before their slot

    public void OnSlot(Slot? before, Slot? after)
    {
        if (edits.Count > 0) after?.Edits = edits.GetValueOrDefault(after.Id);
    }

    public void OnObject(in ObjectChange change)
    {
        if (change.Role != KindRole.PodMetadata || PodMetadataKind.RunOf(change.Object.Name) is not { } run) return;
        var ofPod = edits.GetValueOrDefault(run.Pod, ImmutableSortedDictionary<Epoch, PodMetadata>.Empty).Remove(run.Epoch);
        if (change.Counting is { } held) ofPod = ofPod.Add(run.Epoch, new(Read(held, Fields.Labels), Read(held, Fields.Annotations)));
        if (ofPod.IsEmpty) edits.Remove(run.Pod);
        else edits[run.Pod] = ofPod;
        if (slots.Find(run.Pod) is { } slot) slot.Edits = ofPod.IsEmpty ? null : ofPod;
    }

    static Labels Read(CatalogObject held, string field) =>
        JsonTexts.TryReadLabels(JsonTexts.TryParse(held.Json(field)) ?? default) ?? Labels.Empty;
}
