using System.Text;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;

namespace Gossip.Core.View;

/// <summary>Keeps the pods as readers see them. Only those are made anew that a change, or the passing of time, may concern.</summary>
/// <param name="includes">Which pods to keep; null for all.</param>
sealed class PodViews(SlotTable slots, IMemberList members, Func<Slot, bool>? includes = null)
{
    readonly HashSet<PodId> transient = []; // a grace runs, or an award is on its way: they change without a row of their own
    readonly HashSet<PodId> unwanted = []; // their name depends on whether another pod has taken it
    readonly HashSet<PodId> claimants = [];
    readonly Dictionary<Gang, GangState> gangs = []; // of the build under way; looked up only
    PodIndex index = PodIndex.Empty;
    HashSet<PodId>? changed; // null: any may have
    bool claimsChanged;
    string lastReason = "";

    /// <summary>When time alone next changes a pod; null for never.</summary>
    public Instant? TurnsAt { get; private set; }

    /// <summary>Something was noted since the last build.</summary>
    public bool HasChanges => changed is not { Count: 0 } || claimsChanged;

    public void Note(PodId pod)
    {
        if (changed is null) return;
        // Any pod may take the name of an unwanted one.
        if (includes is not null && unwanted.Count == 0 && !IsIncluded(slots.Find(pod)) && index.Find(pod) is null) return;
        changed.Add(pod);
        if (changed.Count > 64 + index.All.Count) changed = null; // nobody may look for days
    }

    /// <summary>For a change that may concern any pod.</summary>
    public void NoteAll() => changed = null;

    public void NoteUnplaced(Uid workload) => Note(index.OfOwner(workload).Where(pod => pod.Standing is null).Select(pod => pod.Id));

    public void NoteClaims() => claimsChanged = true;

    public void Note(IEnumerable<PodId> pods)
    {
        if (changed is null) return;
        foreach (var pod in pods) Note(pod);
    }

    public PodIndex Build(Instant now)
    {
        var due = changed ?? AllPods();
        due.UnionWith(transient);
        if (claimsChanged) due.UnionWith(claimants);
        due.UnionWith(unwanted.Where(pod => slots.Find(pod) is { } slot && ShownName(slot) != index.Find(pod)?.SlotName));
        AddGangs(due);
        (changed, claimsChanged, TurnsAt) = ([], false, null);
        List<PodView> removed = [], added = [];
        foreach (var pod in due)
        {
            var before = index.Find(pod);
            var view = Renew(pod, before, now);
            if (ReferenceEquals(view, before)) continue;
            if (before is not null) removed.Add(before);
            if (view is not null) added.Add(view);
        }
        gangs.Clear();
        return index = index.With(removed, added);
    }

    HashSet<PodId> AllPods()
    {
        HashSet<PodId> all = new(includes is null ? slots.Slots.Count : index.All.Count);
        all.UnionWith(index.All.Select(pod => pod.Id));
        all.UnionWith(slots.Slots.Where(IsIncluded).Select(slot => slot.Id));
        return all;
    }

    /// <summary>Each pod of a gang shows how the whole gang does.</summary>
    void AddGangs(HashSet<PodId> due)
    {
        HashSet<Gang> concerned = [];
        var hasLostMember = false;
        foreach (var pod in due)
        {
            if (slots.Find(pod) is { } slot)
            {
                if (slot.Gang is { } gang) concerned.Add(gang);
            }
            else hasLostMember |= index.Find(pod) is { Gang.Length: > 0 };
        }
        // A slot that is gone no longer says which gang it was part of.
        if (hasLostMember) due.UnionWith(index.All.Where(pod => pod.Gang.Length > 0).Select(pod => pod.Id));
        foreach (var gang in concerned) due.UnionWith(gang.Members.Values.Select(member => member.Id));
    }

    PodView? Renew(PodId pod, PodView? before, Instant now)
    {
        var slot = slots.Find(pod);
        if (!IsIncluded(slot)) slot = null;
        slots.Nodes.ForgetTurn();
        var view = slot is not null && ShownName(slot) is { } name ? View(slot, name, now) : null;
        var turnsAt = slots.Nodes.TurnsAt;
        if (turnsAt is not null && !(TurnsAt < turnsAt)) TurnsAt = turnsAt;
        var isAwarded = view is { Standing: null, Phase: PodPhase.Pending } && slot!.LastRound is { } round
            && round.Winner != NodeId.None && round.Run.Epoch >= slot.NextEpoch;
        Track(transient, pod, turnsAt is not null || isAwarded);
        Track(unwanted, pod, slot is { IsDesired: false });
        Track(claimants, pod, slot?.Claims is not null);

        // A later round with another reason does not make the pod younger.
        if (IsPendingReplacement(before) && IsPendingReplacement(view) && before!.NextEpoch == view!.NextEpoch)
            view = view with { CreatedAt = before.CreatedAt };
        if (view is null || before is null || before.Version < view.Version) return view;
        if (IsSame(before, view)) return before.CreatedAt == view.CreatedAt ? before : view;
        slots.Turned(slot!);
        return view with { Version = slot!.Version };
    }

    static bool IsPendingReplacement(PodView? pod) =>
        pod is { Standing: null, Summary: { } round } && pod.NextEpoch > Epoch.First && round.Run.Epoch == pod.NextEpoch;

    bool IsIncluded(Slot? slot) => slot is not null && includes?.Invoke(slot) != false;

    static void Track(HashSet<PodId> set, PodId pod, bool belongs)
    {
        if (belongs) set.Add(pod);
        else if (set.Count > 0 && set.Remove(pod) && set.Count == 0) set.TrimExcess();
    }

    /// <summary>Of two pods of one name the wanted one has it. Null for what only dead nodes ran, which is not shown.</summary>
    string? ShownName(Slot slot)
    {
        if (slot.IsDesired) return slot.Name;
        if (slots.Runs.Remaining(slot) is not { } ending) return null;
        if (ending.Identity.Tag != 0) return slot.Name; // its suffix keeps it apart
        return slots.Find(slot.Workload.Namespace, slot.Name) is { } other && other != slot
            ? PodName.OfEnding(slot.Name, ending.Run.Epoch)
            : slot.Name;
    }

    /// <summary>
    /// Of one version of a slot: whether its owner, its gang and what it waits for are what they were. Only these can turn without it.
    /// </summary>
    static bool IsSame(PodView before, PodView now) =>
        before.Standing?.Uid == now.Standing?.Uid && before.Priority == now.Priority && before.Deleting == now.Deleting
        && before.IsPinned == now.IsPinned && before.Others.SequenceEqual(now.Others)
        && before.EarlierExitCodes.SequenceEqual(now.EarlierExitCodes)
        && string.Equals(before.Name, now.Name, StringComparison.Ordinal)
        && string.Equals(before.NodeName, now.NodeName, StringComparison.Ordinal)
        && string.Equals(before.Gang, now.Gang, StringComparison.Ordinal)
        && string.Equals(before.PendingBecause, now.PendingBecause, StringComparison.Ordinal);

    string NameOf(NodeId node) => members.NameOf(node);

    PodView View(Slot slot, string name, Instant now)
    {
        var standing = slots.Standing(slot, now) ?? (slot.IsDesired ? null : slots.Runs.Remaining(slot));
        var current = slots.Runs.Current(slot, standing);
        var epoch = current.Run.Epoch;
        var workload = slots.Objects.Find(slot.Id.Workload);
        var created = standing?.AdmittedAt ?? workload?.Row[Fields.Replicas]?.Stamp ?? workload?.CreatedAt ?? Stamp.Zero;
        var gang = slot.Gang is null ? default(GangState?) : StateOf(slot.Gang, now);
        var error = FailedOnce.ErrorOf(slot);
        var written = WrittenStatus.Of(slot, epoch);
        var hasFailed = error is not null || written?.Failure is not null;
        var phase = standing?.Phase
            ?? (hasFailed ? PodPhase.Failed : slot.Succeeded ? PodPhase.Succeeded : PodPhase.Pending);
        if (standing is null && phase == PodPhase.Pending && ReplacedAt(slot, epoch) is { } at && at.Value > created.Value) created = at;
        return new PodView(
            slot.Id, current.NameIn(name), slot.Workload.Namespace, current.Uid, slot.Workload, slot.Id.Workload,
            slot.TemplateOf(epoch), new WallTime(created.UnixMilliseconds), slot.Version, !slot.IsDesired, standing,
            standing is null ? "" : NameOf(standing.Node), phase,
            standing is null && !slot.Succeeded ? Shared(Pending(slot, gang)) : "", slot.Summary, slot.Admissions)
        {
            SlotName = name,
            IsOwnerSinceV6 = slot.IsSinceV6,
            MustNotRepeat = !slot.Begun.IsEmpty,
            EarlierExitCodes = standing is null ? RecordedEnd.ExitCodesFor(epoch, slot, slots) : [],
            Others = slots.Runs.Beside(slot, standing),
            Gang = gang?.ToString() ?? "",
            Priority = standing?.Priority ?? slots.PriorityOf(slot),
            IsPinned = slot.IsPinned,
            Error = error,
            RuntimeFailure = RuntimeFailureBefore(slot, epoch),
            LastMove = LastMove.Of(slot),
            InstanceKey = slot.Instance?.Key,
            NextEpoch = epoch,
            InitialLabels = slot.InitialLabels,
            Edits = slot.Edits,
            Ownership = slot.Ownership,
            Adopter = Adopter.Of(slots.Ownership.AdopterOf(slot)),
            Written = written,
            Added = slot.Facts?.AddedTo(epoch) ?? [],
        };
    }

    /// <summary>When the run before this one was ended. A lost node writes no such time, so the auction's stands in.</summary>
    static Stamp? ReplacedAt(Slot slot, Epoch run)
    {
        if (run <= Epoch.First || slot.Facts is not { } facts) return null;
        var end = facts.Greatest(slot.LeastEpoch == run ? Fields.LeastEpoch : $"{Fields.FailedPrefix}{new Epoch(run.Value - 1)}");
        return end?.Stamp ?? (slot.LastRound is { } round && round.Run.Epoch == run ? round.At : null);
    }

    static string? RuntimeFailureBefore(Slot slot, Epoch run) =>
        slot.FailedEpochs is [.., var last] && last.Value + 1 >= run.Value
        && slot.Facts?.Greatest(Fields.RuntimeFailure) is { IsNull: false } cell
            ? Encoding.UTF8.GetString(cell.Value.Span)
            : null;

    GangState StateOf(Gang gang, Instant now) =>
        gangs.TryGetValue(gang, out var state) ? state : gangs[gang] = GangState.Of(gang, slots, members, now);

    /// <summary>Pods that wait in a row mostly do so for one reason, and keep one string.</summary>
    string Shared(string reason) => string.Equals(reason, lastReason, StringComparison.Ordinal) ? lastReason : lastReason = reason;

    string Pending(Slot slot, GangState? gang) =>
        slot.Forbidden is not null ? PendingReason.Of(slot, NameOf)
        : slots.LacksClass(slot) ? PendingReason.LacksClass(slot.Template)
        : slot.LacksVoters ? PendingReason.LacksVoters
        : !slot.IsGated && gang is { } state && PendingReason.Of(slot.Gang!, state) is { } together
        ? together
        : PendingReason.Of(slot, NameOf);
}
