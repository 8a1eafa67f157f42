using System.Globalization;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Rollouts;

namespace Gossip.Core.View;

/// <summary>The steps of a rollout as events of its workload, in Kubernetes' words.</summary>
static class RolloutEvents
{
    public static void Note(in RowChange change, SlotTable slots, EventLog events, WallTime at)
    {
        if (change.After is not { } row || row[Fields.Rollout] is not { } cell || change.Before?[Fields.Rollout]?.Dot == cell.Dot) return;
        if (Rollout.Read(cell) is not { } now || PodFacts.ReadPod(row) is not { } whole) return;
        if (slots.Objects.Find(whole.Workload) is not { } workload) return;
        var before = Rollout.Read(change.Before?[Fields.Rollout]);
        var uid = workload.ShownUid;
        foreach (var (template, keys) in now.Steps)
        {
            var was = before?.Steps.FirstOrDefault(step => step.Template == template).Keys is { IsDefault: false } known ? known.Length : 0;
            if (was == keys.Length || before is null && template != now.Target) continue; // the first step speaks of the new pods only
            events.Note(
                workload.Name, uid, false, "ScalingReplicaSet",
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"Scaled {(was < keys.Length ? "up" : "down")} replica set {NameOf(workload, template)} to {keys.Length} from {was}"),
                at);
        }
        if (now.Failed != 0 && now.Failed == now.Target && before?.Failed != now.Failed)
            events.Note(
                workload.Name, uid, true, "ProgressDeadlineExceeded", $"{NameOf(workload, now.Failed)} is not progressing: {now.Failure}",
                at);
        if (now.Failed != 0 && now.Failed != now.Target && before?.Target == now.Failed)
            events.Note(
                workload.Name, uid, true, "DeploymentRollback",
                $"Rolled back to {NameOf(workload, now.Target)} because {NameOf(workload, now.Failed)} failed: {now.Failure}", at);
    }

    static string NameOf(CatalogObject workload, ulong template) =>
        string.Create(CultureInfo.InvariantCulture, $"{workload.Name.Name}-{(uint)(template >> 32):x8}");
}
