using System.Globalization;
using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Owners;
using Gossip.Core.Tables.Rollouts;
using Gossip.Core.Turns;

namespace Gossip.Core.Workloads;

/// <summary>
/// Deletes and scales down the pods that a workload controls but does not derive, and collects released pods whose owners or namespace
/// are gone. Every step follows from the rows and can be repeated, so the workload's next keeper finishes it.
/// </summary>
sealed class OwnershipKeeper(SlotTable slots, IMemberList members, Keepership keepership, ITables tables, IRowWriter writer)
{
    static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    readonly OwnershipBook book = slots.Ownership;
    readonly Finalizers finalizers = new(slots);
    Instant next;
    int writing;

    /// <summary>Stands for the template of an adopted pod in a rollout. No revision has it, so nothing is derived from it.</summary>
    public static ulong CohortOf(PodId adopted) => StableHash.Mix(Keepership.PointOf(adopted.Workload), adopted.Template);

    public IEnumerable<Slot> PodsAdoptedBy(CatalogObject workload) => book.PodsAdoptedBy(workload);

    /// <summary>A rollout would delete adopted pods, which a heal does not undo.</summary>
    public bool AwaitsMajority(CatalogObject workload) => !book.HasMajority && book.PodsAdoptedBy(workload).Any(slot => slot.IsDesired);

    public void Look(Turn turn)
    {
        if (book.IsEmpty || writing > 0 || turn.Monotonic < next || !members.Authority.MayDecide) return;
        next = turn.Monotonic + Pause;
        foreach (var workload in book.Workloads)
        {
            if (!keepership.Keeps(workload.Uid, turn.Monotonic)) continue;
            CollectReleased(workload, turn);
            if (ScaleChoice.CellForRollout(workload) is { } skip) writer.Edit(workload.Uid, [skip], turn, Begin());
            if (workload.Adopted is null) continue;
            if (workload.IsDeleting) DeleteDependents(workload, turn);
            else if (!book.HasMajority || workload.Spec is not { Template: { } template } spec) continue;
            else if (ObjectKinds.WorkloadOf(workload.Name) is not { IsRolledOut: true }) DeleteSurplus(workload, spec.Keys.Count, turn);
            else if (workload.Rollout is { IsWhole: true } rollout && rollout.Target == template.Hash) Retire(workload, rollout, turn);
        }
    }

    /// <summary>Removes the adopted pods that a step of a rollout leaves out.</summary>
    public void Follow(CatalogObject deployment, Rollout step, Turn turn)
    {
        foreach (var pods in book.PodsAdoptedBy(deployment).Where(slot => slot.IsDesired).ToLookup(slot => CohortOf(slot.Id)))
        {
            var staying = step.Steps.Where(each => each.Template == pods.Key).SelectMany(each => each.Keys).ToHashSet();
            foreach (var slot in pods.Where(slot => slot.Ownership is { IsReleased: true } && !staying.Contains(slot.Id.Key)))
                Delete(slot, turn);
            if (pods.FirstOrDefault(slot => slot.Ownership is not { IsReleased: true }) is { } one
                && slots.Objects.Find(one.Id.Workload) is { IsDeleting: false } set && staying.Count < set.Spec?.Keys.Count)
                Scale(set, staying.Count, turn);
        }
    }

    void CollectReleased(CatalogObject workload, Turn turn)
    {
        if (workload is { IsDeleting: true, Ownerships.IsEmpty: false } && workload.Birth.Parent != Uid.None
            && book.IsGone(workload.Birth.Parent) && workload.Slots.Any(slot => slot.IsDesired))
        {
            writer.Edit(workload.Uid, [(PodOwnership.Field, default)], turn, Begin());
            return;
        }
        foreach (var slot in workload.Slots.ToArray())
            if (slot is { IsDesired: true, Ownership: { Control: PodControl.None } record } && (HasLostNode(slot)
                || (!record.Owners.IsEmpty && book.HasLostOwners(record, turn.Monotonic) && book.AdopterOf(slot) is null)))
                Delete(slot, turn);
    }

    /// <summary>A daemon's pod can run nowhere else. A node that is only dead may return.</summary>
    bool HasLostNode(Slot slot) => ObjectKinds.WorkloadOf(slot.Workload) is { IsOnEveryNode: true }
        && (members.IsDeleted(slot.Id.Key.Node) || members.Find(slot.Id.Key.Node) is { State: MemberState.Left });

    void DeleteDependents(CatalogObject adopter, Turn turn)
    {
        var (objects, pods) = book.DependentsOf(adopter);
        foreach (var held in objects) Delete(held, turn);
        foreach (var slot in pods) Delete(slot, turn);
    }

    /// <summary>Its own pods are gone by then. Of the adopted ones, those that are ready stay.</summary>
    void DeleteSurplus(CatalogObject set, int replicas, Turn turn)
    {
        var pods = book.PodsAdoptedBy(set).Where(OwnershipBook.IsActive)
            .OrderByDescending(slot => PodJudge.First(slot, members)?.IsReady);
        foreach (var slot in pods.Skip(replicas).ToArray()) Delete(slot, turn);
    }

    /// <summary>After the rollout, adopted ReplicaSets are the oldest part of the Deployment's history.</summary>
    void Retire(CatalogObject deployment, Rollout whole, Turn turn)
    {
        Follow(deployment, whole, turn);
        var room = RolloutRules.HistoryOf(deployment.Json) - Math.Max(0, deployment.Revisions.Length - 1);
        var empty = book.ObjectsAdoptedBy(deployment).Where(set => set is { IsDeleting: false, Spec.Keys.Count: 0, Slots.Count: 0 });
        foreach (var set in empty.OrderByDescending(set => set.CreatedAt).Skip(room).ToArray()) Delete(set, turn);
    }

    void Scale(CatalogObject set, int replicas, Turn turn) => writer.Edit(
        set.Uid, [(Fields.Replicas, Count(replicas)), .. ScaleChoice.CellsFor(set, replicas, slots, turn.Monotonic)], turn, Begin());

    static byte[] Count(int number) => Encoding.UTF8.GetBytes(number.ToString(CultureInfo.InvariantCulture));

    void Delete(Slot slot, Turn turn)
    {
        if (slot.Ownership is { IsReleased: true }) RunEnds.Remove(slot, tables, writer, turn, Begin());
        else Delete(slots.Objects.Find(slot.Id.Workload)!, turn);
    }

    void Delete(CatalogObject held, Turn turn) => ObjectEnd.Begin(
        held, grace: null, writer, turn, Begin(), finalizers.AtDeletion(held, inForeground: false, turn.Monotonic),
        book.CellsAtDeletion(held));

    WriteDone Begin()
    {
        writing++;
        return (_, _) => writing--;
    }
}
