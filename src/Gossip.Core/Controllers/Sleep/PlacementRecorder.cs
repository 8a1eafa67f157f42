using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Scheduling;
using Gossip.Core.Scheduling.Filters;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Turns;
using Gossip.Core.Workloads;

namespace Gossip.Core.Sleep;

/// <summary>Writes the <see cref="KeptPlacements"/>, and keeps them as the pods' own would be if they ran.</summary>
sealed class PlacementRecorder(SlotTable slots, IMemberList members, WorkloadFacts facts)
{
    readonly HashSet<Uid> writing = []; // looked up only

    /// <summary>The workload is about to fall asleep.</summary>
    public void Record(CatalogObject workload, Epoch wakesAs, Stamp now, Turn turn)
    {
        var placements =
            from slot in workload.Slots
            let run = PodJudge.First(slot, members)
            where slot.IsDesired && run is not null
            select new KeptPlacement(slot.Id.Key, slot.Id.Template, wakesAs, members.NameOf(run.Node), run.Priority, run.Defaults, now);
        Write(workload, placements, turn);
    }

    /// <summary>Follows volumes that have moved. Drops pods that are no longer desired, which could later evade a quota.</summary>
    public void Revise(CatalogObject workload, Turn turn)
    {
        var recorded = workload.Sleep.Placements;

        // A sleeping workload with a new version is about to wake its old one.
        if (recorded.IsEmpty || writing.Contains(workload.Uid) || workload is { IsAsleep: true, IsRolledOut: false }) return;
        var revised = workload.IsAsleep
            ? slots.Objects.Sleeping.Of(workload.Uid).Select(FollowVolumes)
            : recorded.All.Where(kept => slots.Find(new PodId(workload.Uid, kept.Key, kept.Template)) is { IsDesired: true });
        if (!revised.SequenceEqual(recorded.All)) Write(workload, revised, turn);
    }

    /// <summary>Its pods lose their right to the node.</summary>
    public void Evict(CatalogObject workload, string node, Turn turn, WriteDone then) =>
        Write(workload, workload.Sleep.Placements.All.Select(kept => kept.Node == node ? kept with { Node = "" } : kept), turn, then);

    KeptPlacement FollowVolumes(Slot pod)
    {
        var home = ClaimBook.HomeOf(pod, name => slots.Objects.FindEvenTerminating(name) is { } claim ? ClaimBook.NodeOf(claim) : null);
        if (home is null || members.Find(home.Value) is not { } member || member.Name == pod.Kept!.Node) return pod.Kept!;
        var node = Hearsay.Facts(member, slots.SettingsOf(member.Id), default) with { Unready = "" };
        return pod.Kept with { Node = Filtering.PassesFixed(pod.Template, node) ? member.Name : "" };
    }

    void Write(CatalogObject workload, IEnumerable<KeptPlacement> placements, Turn turn, WriteDone? then = null)
    {
        writing.Add(workload.Uid);
        var generation = facts.NumberOf(workload.Uid, KeptPlacements.Field) + 1;
        facts.Raise(workload.Uid, KeptPlacements.Field, generation, KeptPlacements.Write(placements), turn, (row, later) =>
        {
            writing.Remove(workload.Uid);
            then?.Invoke(row, later);
        });
    }
}
