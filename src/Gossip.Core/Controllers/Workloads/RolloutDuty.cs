using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Rollouts;
using Gossip.Core.Turns;

namespace Gossip.Core.Workloads;

/// <summary>
/// Leads the pods of workloads to their present templates: looks at what is available by this node's own tables, asks
/// <see cref="RolloutPlan"/> for the next step, and writes it as a fact. (protocols/workloads.md)
/// </summary>
sealed class RolloutDuty(
    Catalog objects, IMemberList members, Keepership keepership, IRowWriter writer, WorkloadFacts facts, OwnershipKeeper ownership) : IDuty
{
    /// <summary>By then everybody who waits for a rollout has seen that it failed: only then it turns back.</summary>
    static readonly TimeSpan FailureShown = TimeSpan.FromSeconds(3);

    readonly Dictionary<Uid, RolloutWatch> watches = []; // looked up only

    public bool IsFor(ObjectKind kind) => kind is WorkloadKind { IsRolledOut: true };

    public void Forget(Uid uid) => watches.Remove(uid);

    /// <summary>Takes the next step of a workload, if there is one.</summary>
    public Instant? Look(CatalogObject workload, Turn turn)
    {
        var (uid, now) = (workload.Uid, turn.Monotonic);
        PruneHistory(workload, turn);
        if (workload.Spec?.Template is not { } wish || workload.IsRolledOut || workload.IsAsleep && !RolloutRules.BeginsAsleep(workload))
        {
            watches.Remove(uid);
            return null;
        }
        var authority = members.Authority;
        var changedAt = workload.Row[Fields.Template]?.Stamp ?? workload.CreatedAt;
        if ((!authority.MayProceed && !authority.IsUnshared(changedAt)) || ownership.AwaitsMajority(workload) || CannotReplace(workload))
        {
            watches.Remove(uid); // the deadline starts again afterwards
            return null;
        }
        if (!watches.TryGetValue(uid, out var watch)) watches.Add(uid, watch = new RolloutWatch(now));
        if (watch.IsWriting) return null; // what is written changes slots, or the object: then there is another look
        var rules = RolloutRules.Of(workload);

        // A rollout that is stuck here may be going well on the other side.
        if (!authority.MayDecideOn(changedAt)) rules = rules with { Deadline = null };
        var mayTurnBack = rules.TurnsBack && ((authority.HasMajority && authority.MayDecide) || authority.IsUnshared(changedAt));
        watch.Note(rules.IsPaused, now);
        var seen = RolloutSight.Of(workload, wish.Hash, rules.MinReady, watch, keepership, members, now, ownership.PodsAdoptedBy(workload));
        if (workload is { Rollout: null, Revisions.IsEmpty: true, Adopted: null, IdleTimeout: null }
            && seen.IsWhole && rules.MinReady == TimeSpan.Zero)
        {
            watches.Remove(uid); // its first pods came by themselves, and everybody sees that they are ready
            return null;
        }
        var step = rules.IsPaused ? Hold(workload, seen, rules) : Advance(workload, wish, seen, rules, watch, now);
        if (step is not null && workload.Adopted is not null) ownership.Follow(workload, step, turn);
        if (step is not null && !step.Equals(workload.Rollout)) Write(workload, step, seen, watch, turn);
        else if (!rules.IsPaused && workload.Rollout is { } failed && failed.Failed == wish.Hash && mayTurnBack)
        {
            watch.FailedAt ??= now;
            if (now < watch.FailedAt + FailureShown) return watch.FailedAt + FailureShown;
            TurnBack(workload, failed, turn);
        }
        // A rollback keeps the earlier failure and cannot fail again, so its deadline would stay due for ever.
        else if (rules is { IsPaused: false, Deadline: { } deadline } && workload.Rollout is null or { Failed: 0 })
            return Earlier(seen.ChangesAt, watch.GotOnAt + deadline);
        return seen.ChangesAt;
    }

    /// <summary>A step would stop a pod that must not overlap, and this side could not start its successor.</summary>
    bool CannotReplace(CatalogObject workload) => !members.MayStart(WorkClass.NeverTwice)
        && workload.Slots.Any(slot => PodWork.LockOf(slot, objects) is not null && !PodWork.IsUnshared(slot, objects, members));

    /// <summary>Only after a rollout, since one that is under way may still have to roll back.</summary>
    void PruneHistory(CatalogObject workload, Turn turn)
    {
        if (workload.Revisions.Length < 2 || !workload.IsRolledOut || !members.Authority.MayDecide) return;
        if (workload.Revisions[^1].Cell.Length == 0) return; // the present number follows from the one before it
        (string, ReadOnlyMemory<byte>)[] cells = [.. Revisions.Surplus(workload).Select(old => (old.Cell, default(ReadOnlyMemory<byte>)))];
        if (cells.Length > 0) writer.Edit(workload.Uid, [.. cells], turn);
    }

    /// <summary>Null when nothing is to be told: the pods are the workload's first, and on their way.</summary>
    static Rollout? Advance(
        CatalogObject workload, PodTemplate wish, RolloutSight seen, RolloutRules rules, RolloutWatch watch, Instant now)
    {
        var last = workload.Rollout;
        var isFirst = last is null && workload.Revisions.IsEmpty && workload.Adopted is null;
        var proven = last switch
        {
            { IsWhole: true } => last.Target,
            { } => last.Proven,
            // Being ready was enough for these pods. A minReadySeconds that comes with the update is not their measure.
            null when !isFirst && seen.Pods.Count > 0
                && seen.Pods.Count(pod => pod.IsAvailable || pod.IsUnproven) >= rules.BoundsOf(seen.Pods.Count).Available =>
                seen.Pods[0].Template,
            _ => 0UL,
        };
        // That a rollout failed is told until the next one, also after it was turned back.
        var isSameWish = last is not null && (last.Target == wish.Hash || last.Failed != 0 && wish.Hash == proven);
        var (failed, failure) = isSameWish ? (last!.Failed, last.Failure) : (0UL, "");
        if (failed == wish.Hash && (seen.IsWhole || watch.GotOnAt > watch.FailedAt)) (failed, failure) = (0, "");
        if (failed == 0 && !seen.IsWhole && now >= watch.GotOnAt + rules.Deadline)
        {
            watch.FailedAt = now;
            (failed, failure) = (wish.Hash, seen.WhyNot);
        }
        if (isFirst && failed == 0 && !seen.IsWhole) return null;
        var steps = seen.IsWhole || wish.Gang is not null
            ? []
            : rules.HasPlaces ? RolloutPlan.Replace(rules, wish.Hash, workload.Spec!.Keys, seen.Pods)
            : RolloutPlan.Next(rules, wish.Hash, workload.Spec!.Keys, Grown(workload, wish.Hash, seen, rules), seen.OldRuns);
        return new Rollout(wish.Hash, proven, failed, failure, steps) { Replicas = steps.IsEmpty ? 0 : workload.Spec!.Keys.Count };
    }

    static IReadOnlyCollection<RolledPod> Grown(CatalogObject workload, ulong target, RolloutSight seen, RolloutRules rules) =>
        rules.HasPlaces ? seen.Pods
            : RolloutPlan.Grow(rules, target, workload.Rollout?.Replicas ?? 0, workload.Spec!.Keys.Count, seen.Pods);

    /// <summary>The user has it paused: only the number of pods follows the object. Null when that needs no word.</summary>
    static Rollout? Hold(CatalogObject workload, RolloutSight seen, RolloutRules rules) =>
        workload.Rollout is { IsWhole: false } last
            ? last with
            {
                Steps = RolloutPlan.Hold(rules, last.Target, workload.Spec!.Keys, Grown(workload, last.Target, seen, rules)),
                Replicas = workload.Spec.Keys.Count,
            }
            : null;

    void Write(CatalogObject workload, Rollout step, RolloutSight seen, RolloutWatch watch, Turn turn)
    {
        var moved = 1 + Math.Abs(seen.Pods.Count - step.Steps.Sum(each => each.Keys.Length));
        watch.IsWriting = true;
        facts.Raise(
            workload.Uid, Fields.Rollout, facts.NumberOf(workload.Uid, Fields.Rollout) + (uint)moved, step.ToBytes(), turn,
            (_, _) => watch.IsWriting = false);
    }

    /// <summary>Gives the workload the last template that was available, as a user would.</summary>
    void TurnBack(CatalogObject workload, Rollout failed, Turn turn)
    {
        if (failed.Proven == failed.Target || Revisions.Find(workload.Revisions, failed.Proven) is not { } back) return;
        var revisions = Revisions.Change(workload, back.Template, back.Json, RolloutRules.HistoryOf(workload.Json));
        WriteRank.Of(members, turn.Now).Edit(workload, [(Fields.Template, back.Json), .. revisions], writer, turn);
    }

    static Instant? Earlier(Instant? one, Instant other) => one < other ? one : other;
}
