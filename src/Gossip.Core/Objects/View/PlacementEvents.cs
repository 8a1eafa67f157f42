using Gossip.Core.Primitives;
using Gossip.Core.Tables;

namespace Gossip.Core.View;

/// <summary>The events of a placement that came, changed or went.</summary>
/// <param name="slot">The pod's name without the suffix of its run.</param>
sealed class PlacementEvents(Admission? before, Admission? after, PodName slot, string node, WallTime at) : IDeferredEvents
{
    /// <summary>A placement is an event, and so is the first note or start of a run.</summary>
    public bool IsNew { get; } = before is null
        || (!before.Has(StatusFlags.HasContainers) && (after?.Has(StatusFlags.HasNotes) == true || after?.Phase == PodPhase.Running));

    public void NoteIn(EventLog log)
    {
        var placement = (after ?? before)!;
        var name = slot.ToObjectName();
        var about = name with { Name = placement.Identity.NameIn(name.Name) };
        var uid = placement.Identity.Uid;
        if (before is null)
        {
            var assigned = PodEvents.Words($"Successfully assigned {about.Namespace}/{about.Name} to {node}", placement.Birth.Winner);
            log.Note(about, uid, false, "Scheduled", assigned, new WallTime(placement.AdmittedAt.UnixMilliseconds));
        }
        if (after is null)
        {
            log.Note(about, uid, false, "Killing", $"Removed from {node}", at, node: node);
            return;
        }
        var status = after.PeekStatus();
        if (after.IsDraining && before is not { IsDraining: true })
            log.Note(about, uid, false, "Killing", PodEvents.Words($"Stopping on {node}", status.Message), at, node: node);
        new PodEvents((warning, reason, message, times, container) =>
                log.Note(about, uid, warning, reason, message, at, times, node, container))
            .Compare(before?.PeekStatus(), status);
    }
}
