using System.Globalization;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Jobs;

namespace Gossip.Core.View;

/// <summary>The events of Jobs, CronJobs and autoscalers, and of workloads whose pods are forbidden.</summary>
sealed class WorkloadEvents(SlotTable slots, EventLog events)
{
    string? lastForbidden;

    public void Note(in RowChange change, WallTime at)
    {
        if (change.After is not { } row) return;
        if (change.Kind == RowKind.Object) NoteSuspension(change, at);
        if (change.Kind != RowKind.Slot || PodFacts.ReadPod(row) is not { } pod || pod.Key != SlotKey.Whole) return;
        if (slots.Objects.Find(pod.Workload) is not { } about) return;
        if (ControllerEvent.Read(Changed(change, Fields.Event)) is { } reported)
            events.Note(about.Name, about.ShownUid, reported.IsWarning, reported.Reason, reported.Message, at);
        if (Changed(change, SleepState.Field) is { } sleep) NoteSleep(about, change.Before?[SleepState.Field], sleep, at);
        if (JobEnd.Read(Changed(change, Fields.Ended)) is not { } end) return;
        var (reason, message) = end.Failure.Length > 0 ? (end.Failure, end.Message) : ("Completed", "Job completed");
        events.Note(about.Name, about.ShownUid, end.Failure.Length > 0, reason, message, end.At);
    }

    void NoteSleep(CatalogObject workload, Cell? before, Cell after, WallTime at)
    {
        var state = SleepState.Read(after);
        var uid = workload.ShownUid;
        if (state.Obstacle.Length > 0) events.Note(workload.Name, uid, true, "StaysAwake", $"Stays awake: {state.Obstacle}", at);
        else if (state.Phase == SleepPhase.Asleep) events.Note(workload.Name, uid, false, "Asleep", "Stopped its idle pods", at);
        else if (SleepState.Read(before).Phase == SleepPhase.Asleep) events.Note(workload.Name, uid, false, "Woke", "Starts its pods", at);
    }

    /// <summary>Pods that are forbidden together share one string, and get one event. A Deployment's is on its ReplicaSet too.</summary>
    public void Note(PodId pod, WallTime at)
    {
        if (slots.Find(pod) is not { Forbidden: { } why } slot || ReferenceEquals(why, lastForbidden)) return;
        lastForbidden = why;
        var message = $"Error creating: pods \"{slot.Name}\" {PendingReason.Forbidden}{why}";
        events.Note(slot.Workload, slot.ShownOwnerUid, true, "FailedCreate", message, at);
        if (ObjectKinds.Of(slot.Workload) is not DeploymentKind) return;
        var name = string.Create(CultureInfo.InvariantCulture, $"{slot.Workload.Name}-{(uint)(pod.Template >> 32):x8}");
        var uid = StableHash.GuidText(Keepership.PointOf(pod.Workload), pod.Template);
        events.Note(new ObjectName(ReplicaSetKind.Kind, slot.Workload.Namespace, name), uid, true, "FailedCreate", message, at);
    }

    void NoteSuspension(in RowChange change, WallTime at)
    {
        if (Changed(change, JobTerms.SuspendField) is null || slots.Objects.Find(change.Uid) is not { } job) return;
        if (ObjectKinds.Of(job.Name) is not JobKind) return;
        if (JobPods.StartOf(job) is null) events.Note(job.Name, job.ShownUid, false, "Suspended", "Job suspended", at);
        else if (change.Before is not null) events.Note(job.Name, job.ShownUid, false, "Resumed", "Job resumed", at);
    }

    static Cell? Changed(in RowChange change, string field) =>
        change.After![field] is { } cell && change.Before?[field]?.Dot != cell.Dot ? cell : null;
}
