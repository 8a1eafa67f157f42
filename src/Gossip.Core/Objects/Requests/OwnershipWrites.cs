using System.Collections.Immutable;
using System.Globalization;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Owners;
using Gossip.Core.Tables.Rollouts;
using Gossip.Core.Templates;
using Gossip.Core.Wire;
using Cells = System.Collections.Generic.List<(string Field, System.ReadOnlyMemory<byte> Value)>;

namespace Gossip.Core.Requests;

/// <summary>
/// Says that a derived pod has these labels and further owners now, which may release it from its workload or return it. The response is
/// <see cref="ObjectStored"/>, <see cref="WriteChecked"/> if nothing changes, or a rejection.
/// </summary>
/// <param name="Name">The workload that the pod derives from.</param>
/// <param name="Owners">A JSON array of owner references; empty for none.</param>
sealed record SetPodOwners(ObjectName Name, PodId Pod, Labels Labels, ReadOnlyMemory<byte> Owners) : Request;

/// <summary>
/// The cells with which a request orphans, releases or adopts. Owners change only on a request, so neither an upgrade nor a heal makes a
/// workload take over a pod.
/// </summary>
sealed class OwnershipWrites(SlotTable slots)
{
    const string RevisionAnnotation = "deployment.kubernetes.io/revision";

    /// <summary>Null if the cells may be written to the workload.</summary>
    public Refused? Check(CatalogObject workload, Cells cells) =>
        slots.Ownership.WhyNotChanged(workload.CreatedAt) is { } why
            ? new Refused(RefusedBecause.Unavailable, $"the pods of {workload.Name} cannot change their owner, because {why}")
            {
                IsCatchingUp = slots.Ownership.IsCatchingUp,
            }
        : cells.Sum(cell => cell.Value.Length) > Limits.ObjectBytes / 2
            ? new Refused(RefusedBecause.TooLarge, $"{workload.Name} has too many pods without it as their only owner: delete some")
        : null;

    /// <summary>Empty if nothing changes.</summary>
    public Cells CellsFor(SetPodOwners request)
    {
        if (slots.Find(request.Pod) is not { IsDesired: true } slot || slots.Objects.Find(slot.Id.Workload) is not { } workload
            || PodOwnership.Of(workload, slot) is not { } before) return [];
        var isSelected = PodSelection.Keeps(workload, slot, request.Labels) && !PodSelection.HasController(request.Owners);
        var control = !isSelected ? PodControl.None : before.Control == PodControl.None && MayReturn(workload, slot)
            ? PodControl.Workload
            : before.Control;
        var after = before with { Control = control, Owners = request.Owners, Labels = control == PodControl.None ? request.Labels : null };
        if (control == before.Control && Equals(after.Labels, before.Labels) && after.Owners.Span.SequenceEqual(before.Owners.Span))
            return [];
        Cells cells = [PodOwnership.CellWith(workload, [after with { Since = Epoch.Max(before.Since, slot.LatestEpoch) }])];
        if (workload.IsDeleting || after.IsReleased == before.IsReleased || !ScaleChoice.HasSpareKeys(workload.Name, slot.Template))
            return cells;
        var skipped = OrdinalRanges.Read(workload.Json(Fields.Skip)).Ordinals();
        if (!after.IsReleased && IsUpToDate(workload, slot)) cells.Add(SkipCell(skipped.Except([slot.Id.Ordinal])));
        if (after.IsReleased && NeedsReplacement(workload, slot)) cells.Add(SkipCell(skipped.Union([slot.Id.Ordinal])));
        return cells;
    }

    /// <summary>
    /// The deleted workload whose row a new one of the same name continues, so that its pods and their rollout go on. Null for none.
    /// </summary>
    public CatalogObject? Predecessor(CreateObject create) => ObjectKinds.WorkloadOf(create.Name) is { IsRolledOut: true } kind
        ? slots.Objects.Every(create.Name).LastOrDefault(held => held is { IsDeleting: true, HasFinalizers: false }
            && (kind.HasPlaces ? Released(held) : Returning(held, create.Fields)).Any())
        : null;

    /// <summary>Adds to an update of a <see cref="Predecessor"/> what undoes its deletion, and returns its pods to it.</summary>
    public void Continue(CatalogObject held, ImmutableArray<ObjectField> fields, Cells cells)
    {
        var returning = Returning(held, fields).ToArray();
        cells.Add((Fields.Deleting, default));
        cells.Add(PodOwnership.CellWith(held, returning.Select(slot =>
            slot.Ownership! with { Control = PodControl.Workload, Labels = null, Since = slot.LatestEpoch })));
        if (held.Adopted is not null) cells.Add((AdoptedSet.Field, default));
        if (ObjectKinds.WorkloadOf(held.Name) is not { IsScaled: true }) return;
        var skip = cells.Exists(IsSkip) ? cells.Find(IsSkip).Value : held.Json(Fields.Skip);
        var taken = Released(held).Except(returning).Where(slot => slot.Id.Template == held.Spec?.Template?.Hash);
        cells.RemoveAll(IsSkip);
        cells.Add(SkipCell(OrdinalRanges.Read(skip).Ordinals().Union(taken.Select(slot => slot.Id.Ordinal))));

        static bool IsSkip((string Field, ReadOnlyMemory<byte> Value) cell) => cell.Field == Fields.Skip;
    }

    /// <summary>Adds to a new workload what it adopts, and the ordinals whose names the pods of an earlier one still have.</summary>
    public Refused? Complete(CreateObject create, Cells cells)
    {
        if (ObjectKinds.WorkloadOf(create.Name) is not ({ IsScaled: true } or { RunsToEnd: true })) return null;
        if ((create.Template ?? WorkloadSpec.ReadTemplate(create.Name.Kind, create.Fields))?.Template is not { } template) return null;
        var kind = ObjectKinds.WorkloadOf(create.Name)!;
        ReadOnlyMemory<byte> Json(string path) => ObjectRules.Json(create.Fields, path);
        // Of any template, because a later update may return to theirs.
        if (slots.Objects.Every(create.Name).SelectMany(Released).ToArray() is [_, ..] namesakes)
        {
            if (ScaleChoice.HasSpareKeys(create.Name, kind.Complete(template, Json)))
                cells.Add(SkipCell(namesakes.Select(slot => slot.Id.Ordinal)));
            else if (namesakes.FirstOrDefault(slot => slot.Id.Template == template.Hash) is { } taken)
                return new Refused(RefusedBecause.Conflict, $"the orphaned pod {taken.Name} has a name that it needs: delete that first");
        }
        if (kind.IsScaled && template.Gang is null && PodSelection.Of(Json, template) is { } selector
            && Adoptable(create.Name, kind.IsRolledOut, selector) is { Entries.IsEmpty: false } found
            && slots.Ownership.WhyNotChanged(Stamp.Zero) is null)
            cells.Add((AdoptedSet.Field, found.ToBytes()));
        return null;
    }

    /// <summary>The pods of the ReplicaSet of that name which an orphaned Deployment left.</summary>
    public Slot[] PodsOfReplicaSet(ObjectName name) => ObjectKinds.WorkloadOf(name) is not ReplicaSetKind ? [] :
    [
        .. ReleasedIn(name.Namespace).Where(slot => slot.Ownership!.Control == PodControl.ReplicaSet
            && $"{slot.Workload.Name}-{WorkloadKind.RevisionOf(slot.Id.Template)}" == name.Name),
    ];

    /// <summary>A Deployment adopts ReplicaSets, and the other kinds adopt pods.</summary>
    AdoptedSet Adoptable(ObjectName adopter, bool isDeployment, Selector selector)
    {
        var objects = slots.Objects.OfKind(isDeployment ? ReplicaSetKind.Kind : PodKind.Kind, adopter.Namespace)
            .Where(held => selector.Matches(PodSelection.LabelsOf(held)) && !PodSelection.HasController(held.Json(Fields.OwnerReferences))
                && slots.Ownership.AdopterOf(held) is null && !slots.Ownership.PodsAdoptedBy(held).Any()).ToArray();
        var pods = ReleasedIn(adopter.Namespace).Where(slot =>
            slot.Ownership!.Control == (isDeployment ? PodControl.ReplicaSet : PodControl.None) && IsFree(slot, selector));
        return new AdoptedSet(
            [.. objects.Select(held => PodId.WholeOf(held.Uid)), .. pods.Select(slot => slot.Id)],
            objects.Select(RevisionOf).DefaultIfEmpty().Max(), selector);
    }

    static ulong RevisionOf(CatalogObject set) => long.TryParse(
        JsonTexts.Text(JsonTexts.TryParse(set.Json(Fields.Annotations)) ?? default, RevisionAnnotation), NumberStyles.None,
        CultureInfo.InvariantCulture, out var revision) ? (ulong)revision : 0;

    IEnumerable<Slot> Returning(CatalogObject held, ImmutableArray<ObjectField> fields) =>
        PodSelection.Of(path => ObjectRules.Json(fields, path), template: null) is { } selector
            ? Released(held).Where(slot => IsFree(slot, selector))
            : [];

    bool IsFree(Slot slot, Selector selector) =>
        selector.Matches(slot.Labels) && !PodSelection.HasController(slot.Ownership!.Owners) && slots.Ownership.AdopterOf(slot) is null;

    /// <summary>A Job does not take back a pod that it has replaced, because the replacement may have completed.</summary>
    bool MayReturn(CatalogObject workload, Slot slot) => !workload.IsDeleting && slots.Ownership.AdopterOf(slot) is null
        && (ObjectKinds.WorkloadOf(workload.Name) is not { RunsToEnd: true } || workload.Spec!.Keys.Contains(slot.Id.Key));

    /// <summary>Only then can a returning pod take its replacement's place. Otherwise it is surplus, and the replacement stays.</summary>
    static bool IsUpToDate(CatalogObject workload, Slot slot) =>
        workload.Rollout is not { IsWhole: false } && Cohorts.Of(workload) is [var only] && only.Template.Hash == slot.Id.Template;

    /// <summary>Not if it has done its part of a Job, or if a rollout has given its ordinal to a newer pod.</summary>
    static bool NeedsReplacement(CatalogObject workload, Slot slot) => ObjectKinds.WorkloadOf(workload.Name) is { RunsToEnd: true }
        ? workload.End is null && !slot.IsLost && OwnershipBook.IsActive(slot)
        : workload.Rollout is not { IsWhole: false } rollout || rollout.Target == slot.Id.Template;

    IEnumerable<Slot> ReleasedIn(string @namespace) =>
        slots.Ownership.Workloads.Where(held => held.Name.Namespace == @namespace).SelectMany(Released);

    static IEnumerable<Slot> Released(CatalogObject workload) =>
        workload.Ownerships.IsEmpty ? [] : workload.Slots.Where(slot => slot is { IsDesired: true, Ownership.IsReleased: true });

    static (string, ReadOnlyMemory<byte>) SkipCell(IEnumerable<int> ordinals) =>
        OrdinalRanges.Of(ordinals.OrderBy(ordinal => ordinal)) is { IsEmpty: false } skip
            ? (Fields.Skip, skip.ToJson())
            : (Fields.Skip, default(ReadOnlyMemory<byte>));
}
