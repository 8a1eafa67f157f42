using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Turns;

namespace Gossip.Core.Nodes;

/// <summary>
/// Releases what nodes that are gone still hold: their pod ranges, rows and addresses. It acts only with a majority, and keeps no record,
/// so it also clears what earlier releases left behind. Claims are never touched, and a node that returns takes a free range.
/// </summary>
sealed class NodeRetirement(
    NodeTimings timings, Swim members, Coordinator coordinator, SlotTable slots, RangeBook ranges, ClaimBook claims, VoterBook voters,
    IRowWriter writer) : INodePart, IMemberObserver
{
    /// <summary>Between two passes while no member changes.</summary>
    static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    readonly RowRemover remover = new(writer);
    readonly SortedSet<string> leftAndForgotten = new(StringComparer.Ordinal);
    Instant passedAt, connectedAt;
    bool hasSynced, hasChanged;

    enum Stage
    {
        /// <summary>It runs, or may be back in a moment.</summary>
        Member,
        /// <summary>The majority has not reached it for the partition grace. Its pods may still run.</summary>
        Unreachable,
        /// <summary>It has left, was deleted, or is no longer listed.</summary>
        Gone,
    }

    public void OnSynced(Turn turn) => hasSynced = true;

    public void OnMember(in MemberChange change, Turn turn)
    {
        hasChanged |= change.Before?.State != change.After?.State;
        if (change is { After: null, Before: { State: MemberState.Left } left } && coordinator.IsSelf) leftAndForgotten.Add(left.Name);
    }

    public void OnSettled(Turn turn)
    {
        var now = turn.Monotonic;
        if (!hasSynced || !members.Authority.IsConnected)
        {
            connectedAt = now;
            remover.Clear();
            return;
        }
        if (now < passedAt + (hasChanged || remover.IsWaiting ? timings.SyncWait : Interval)) return;
        passedAt = now;
        hasChanged = false;
        // A retired node that runs has no majority, and so keeps looking for this side.
        if (now >= connectedAt + timings.PartitionGrace) members.Remembered.Trim(IsNamed);
        remover.Pass(coordinator.IsSelf ? Objects(turn.Now).Concat(Placements(now)) : [], turn);
    }

    Stage StageOf(NodeId node, Instant now)
    {
        var member = members.FindListed(node);
        if (member is { IsLive: true } || node == members.Self) return Stage.Member;
        if (members.IsDeleted(node)) return Stage.Gone;
        if (member is { State: MemberState.Left })
            return slots.AdmissionsOf(node).Any(run => slots.Locks.MayBeStopping(run, member, now)) ? Stage.Member : Stage.Gone;
        if (now < connectedAt + timings.PartitionGrace) return Stage.Member;
        if (member is null) return Stage.Gone;
        var isUnreachable = now >= member.Since + timings.PartitionGrace && !slots.Nodes.Answers(node, null, now);
        return isUnreachable ? Stage.Unreachable : Stage.Member;
    }

    IEnumerable<Uid> Objects(Now now)
    {
        // A new host that could run no pod does not wait for the grace of a dead one.
        var isShort = ranges.Free() is null && members.Live.ToArray().Any(member => !member.IsWitness && ranges.Of(member.Name) is null);
        foreach (var (node, range) in OfKind(PodRangeKind.Kind))
        {
            // A newcomer's row can arrive before its member record.
            if (members.FindListed(node) is null && AgeOf(range, now) < timings.PartitionGrace) continue;
            if (StageOf(node, now.Monotonic) != Stage.Member || (isShort && IsDown(node, now.Monotonic))) yield return range.Uid;
        }
        foreach (var (node, conditions) in OfKind(NodeKind.ConditionsKind))
            if (StageOf(node, now.Monotonic) == Stage.Gone) yield return conditions.Uid;
        foreach (var (node, settings) in OfKind(NodeKind.Kind))
        {
            var isForgotten = members.FindListed(node) is null && StageOf(node, now.Monotonic) == Stage.Gone;
            if (isForgotten && AgeOf(settings, now) >= timings.PartitionGrace && HasOnlyOverflow(settings)) yield return settings.Uid;
        }
        foreach (var (node, deletion) in OfKind(DeletedNodeKind.Kind))
            if (AgeOf(deletion, now) >= timings.DeadRecord && !IsNamed(node)) yield return deletion.Uid;
        foreach (var (node, loss) in OfKind(SettledLossKind.Kind))
            if (IsOutdated(loss, members.FindListed(node), now)) yield return loss.Uid;

        leftAndForgotten.RemoveWhere(name => members.Find(NodeId.Of(name)) is not null || CordonOf(name) is null);
        foreach (var name in leftAndForgotten) yield return CordonOf(name)!.Uid;
    }

    /// <summary>Other nodes may still list a lost node that this one has never met.</summary>
    bool IsOutdated(CatalogObject loss, Member? member, Now now) => member is null
        ? AgeOf(loss, now) >= timings.DeadRecord || members.IsDeleted(NodeId.Of(loss.Name.Name))
        : member.State != MemberState.Dead || !SettledLosses.Covers(loss, member);

    static TimeSpan AgeOf(CatalogObject row, Now now) =>
        TimeSpan.FromMilliseconds(now.Wall.UnixMilliseconds - row.CreatedAt.UnixMilliseconds);

    bool IsDown(NodeId node, Instant now) =>
        members.Find(node) is not { } member || (member.State != MemberState.Left && !slots.Nodes.Answers(node, null, now));

    /// <summary>What a drain leaves behind. An operator's labels and taints stay, for the next node of that name.</summary>
    CatalogObject? CordonOf(string name) => slots.Objects.Find(NodeBook.NameOf(name)) is { } settings
        && settings.Values().All(IsDisposable)
        ? settings
        : null;

    /// <summary>The node wrote its own labels or taints there, and an operator added at most a cordon.</summary>
    static bool HasOnlyOverflow(CatalogObject settings) => StoredOverflow.Changes(settings, CardOverflow.None) is { Count: > 0 } removals
        && settings.Values().All(field => IsDisposable(field) || removals.Exists(one => one.Path == field.Path && one.Json.IsEmpty));

    static bool IsDisposable(ObjectField field) => field.Path is Fields.Birth or "spec.unschedulable" || Fields.IsInternal(field.Path)
        || IsEmpty(field.Json.Span) || field.Path.StartsWith("managed.", StringComparison.Ordinal);

    static bool IsEmpty(ReadOnlySpan<byte> json) => json.IsEmpty || json.SequenceEqual("{}"u8) || json.SequenceEqual("[]"u8);

    /// <summary>Something still refers to the node, so its address and the record of its deletion stay.</summary>
    bool IsNamed(NodeId node) => members.FindListed(node) is not null || members.Roster.Has(node) || voters.List?.Has(node) == true
        || claims.LocalTo(node).Length > 0;

    IEnumerable<(NodeId Node, CatalogObject Object)> OfKind(string kind) => slots.Objects
        .Between(new ObjectName(kind, "", ""), new ObjectName(kind, "", "\uffff")).Select(one => (NodeId.Of(one.Name.Name), one));

    IEnumerable<Uid> Placements(Instant now) =>
        from node in slots.NodesWithAdmissions
        let stage = StageOf(node, now)
        where stage != Stage.Member
        from placement in slots.AdmissionsOf(node)
        where !slots.Locks.IsHeld(placement, now) && IsObsolete(placement, stage)
        select placement.Uid;

    /// <summary>A node that returns stops the pod of a removed placement. So the last one of a desired pod stays, with its epoch.</summary>
    bool IsObsolete(Admission placement, Stage stage)
    {
        // Its lock would count again once the node's deletion is forgotten.
        if (stage == Stage.Gone && placement is { RunLock: not null, HasEnded: false }) return true;
        if (slots.Objects.Find(placement.Run.Pod.Workload) is not { } workload) return false;
        var kind = ObjectKinds.WorkloadOf(workload.Name);
        // Only these replicas are interchangeable. Any other pod goes on running if a partition heals while its node is listed.
        if (stage == Stage.Unreachable && kind is not (DeploymentKind or ReplicaSetKind or ReplicationControllerKind)) return false;
        if (placement.HasEnded && kind is { RunsToEnd: true }) return false;
        if (slots.Find(placement.Run.Pod) is not { IsDesired: true } slot) return true;
        if (placement.HasEnded && slot.Counts(placement)) return false;
        // While the node is listed, gossip.dev/on-heal chooses between this pod and its replacement.
        if (stage == Stage.Unreachable) return false;
        return slot.Admissions.Any(other => other.Run.Epoch > placement.Run.Epoch
            || (other.Run.Epoch >= placement.Run.Epoch && other.IsReady && slot.Counts(other)
                && members.Find(other.Node) is { State: MemberState.Alive }));
    }
}
