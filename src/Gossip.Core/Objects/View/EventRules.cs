using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;

namespace Gossip.Core.View;

/// <summary>Which changes are events, and how they read. Reasons are Kubernetes' where it has one.</summary>
static class EventRules
{
    public const string FailedScheduling = "FailedScheduling";

    internal static void Note(in MemberChange change, EventLog events, WallTime at)
    {
        if ((change.After ?? change.Before) is not { } member) return;
        var about = new ObjectName(NodeKind.Kind, "", member.Name);
        var uid = StableHash.GuidText(0, member.Id.Value);
        if (change.After?.Capacity.StoreDamage is { Length: > 0 } damage && damage != change.Before?.Capacity.StoreDamage)
            events.Note(about, uid, true, "StoreDamaged", damage, at);
        if (change.After is { Capacity.Disk: var disk } && disk != (change.Before?.Capacity.Disk ?? DiskState.Healthy))
            events.Note(about, uid, disk != DiskState.Healthy, $"Disk{disk}",
                disk == DiskState.Healthy ? "the disk is healthy again" : change.After.Capacity.Unready, at);
        if (change.After is { Capacity.Pressures: var pressures } && pressures != (change.Before?.Capacity.Pressures ?? Pressures.None))
            events.Note(about, uid, pressures != Pressures.None, pressures != Pressures.None ? "UnderPressure" : "PressureOver",
                pressures != Pressures.None ? change.After.Capacity.Unready : "the machine is no longer under resource pressure", at);
        if (change.After is { Capacity.ClockAhead: var ahead } && ahead != (change.Before?.Capacity.ClockAhead ?? TimeSpan.Zero))
            events.Note(about, uid, ahead != TimeSpan.Zero, ahead != TimeSpan.Zero ? "ClockOff" : "ClockRight",
                ahead != TimeSpan.Zero ? $"the clock is {Capacity.Tell(ahead)} most other nodes" : "the clock is correct again", at);
        if (change.Before?.State == change.After?.State) return;
        switch (change.After?.State)
        {
            case MemberState.Alive: events.Note(about, uid, false, "NodeReady", $"{member.Name} is alive", at); break;
            case MemberState.Suspect: events.Note(about, uid, true, "NodeSuspect", $"{member.Name} does not respond", at); break;
            case MemberState.Dead: events.Note(about, uid, true, "NodeNotReady", $"{member.Name} is dead", at); break;
            case MemberState.Away when change.After.IsShuttingDown:
                events.Note(about, uid, false, "NodeNotReady", $"{member.Name} is away: its machine was shut down", at);
                break;
            case MemberState.Away:
                events.Note(
                    about, uid, false, "NodeNotReady", $"{member.Name} is away: its process was stopped, its pods keep running", at);
                break;
            case MemberState.Left: events.Note(about, uid, false, "NodeNotReady", $"{member.Name} left", at); break;
        }
    }

    internal static void Note(in RowChange change, SlotTable slots, Func<NodeId, string> nodeName, EventLog events, WallTime at)
    {
        switch (change.Kind)
        {
            case RowKind.Object:
                if (slots.Objects.Find(change.Uid) is not { } changed) break;
                if (changed.Spec is { Problem.Length: > 0 } spec)
                    events.Note(changed.Name, changed.ShownUid, true, "InvalidTemplate", $"{spec.Field}: {spec.Problem}", at);
                if (changed.NameConflict)
                    events.Note(
                        changed.Name, changed.ShownUid, true, "NameConflict",
                        "another node created an object with this name, which takes precedence", at);
                if (change.Before is { } before && WriteConflict.Of(changed.Row) is { } conflict && conflict != WriteConflict.Of(before))
                    events.Note(changed.Name, changed.ShownUid, true, WriteConflict.Reason, conflict.Message, at);
                NoteOverload(changed, events, at);
                if (change.Before is null) NoteWhatCameBefore(changed, slots, nodeName, events, at);
                break;
            case RowKind.Slot:
                RolloutEvents.Note(change, slots, events, at);
                break;
            case RowKind.Admission:
                NoteAdmission(slots.LastAdmission.Before, slots.LastAdmission.After, slots, nodeName, events, at);
                break;
            case RowKind.Summary:
                if (change.After is null || PodFacts.ReadSummary(change.After) is not { } round || round.Winner != NodeId.None) break;
                var reason = PendingReason.Of(round);
                foreach (var pod in PodFacts.PodsOfSummary(change.After))
                    NoteFailed(round.Run with { Pod = pod }, reason, slots, events, at);
                break;
        }
    }

    static void NoteOverload(CatalogObject changed, EventLog events, WallTime at)
    {
        if (ReportedConditions.In(changed).FirstOrDefault(one => one.Type == NodeCondition.Overloaded) is not { } overload) return;
        var node = changed.Name.Name;
        var uid = StableHash.GuidText(0, NodeId.Of(node).Value);
        events.Note(new ObjectName(NodeKind.Kind, "", node), uid, true, overload.Reason, overload.Message, at);
    }

    static void NoteFailed(PodRun run, string reason, SlotTable slots, EventLog events, WallTime at)
    {
        if (slots.Runs.SlotNameOf(run.Pod)?.ToObjectName() is not { } name) return;
        var pending = slots.Find(run.Pod) is { } slot && slot.NextEpoch == run.Epoch ? slots.Tags.Next(slot) : new RunIdentity(run, 0);
        events.Note(name with { Name = pending.NameIn(name.Name) }, pending.Uid, true, FailedScheduling, reason, at);
    }

    /// <summary>
    /// Rows of several writers arrive in any order. What was told of pods before their object was known had no name to be told by.
    /// </summary>
    static void NoteWhatCameBefore(
        CatalogObject workload, SlotTable slots, Func<NodeId, string> nodeName, EventLog events, WallTime at)
    {
        foreach (var slot in workload.Slots)
        {
            foreach (var admission in slot.Admissions) NoteAdmission(null, admission, slots, nodeName, events, at);
            if (slot.Summary is { } round && round.Winner == NodeId.None) NoteFailed(round.Run, PendingReason.Of(round), slots, events, at);
        }
    }

    static void NoteAdmission(
        Admission? before, Admission? after, SlotTable slots, Func<NodeId, string> nodeName, EventLog events, WallTime at)
    {
        if ((after ?? before) is not { } admission || slots.Runs.SlotNameOf(admission.Run.Pod) is not { } name) return;
        var node = nodeName(admission.Node);
        var hasMoveFailed = HasMoveFailed(after) && !HasMoveFailed(before);
        if (hasMoveFailed && slots.Objects.Find(admission.Run.Pod.Workload) is { } workload) // the pod itself is gone in a moment
            events.Note(workload.Name, workload.ShownUid, true, PodReasons.MoveFailed, $"On {node}: {after!.Status.Message}", at);
        events.Defer(new PlacementEvents(before, after, name, node, at));
    }

    static bool HasMoveFailed(Admission? placement) =>
        placement?.Has(StatusFlags.HasReason) == true && placement.Status.Reason == PodReasons.MoveFailed;
}
