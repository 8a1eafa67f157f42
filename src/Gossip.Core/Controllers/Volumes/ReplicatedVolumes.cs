using Gossip.Core.Groups;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Registers;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Turns;

namespace Gossip.Core.Volumes;

/// <summary>
/// Connects a node's replicated volumes with the cluster: it swaps their records, plans their copies, and writes the owner and the state
/// into their claims. The host performs the steps that <see cref="VolumeRules"/> gives.
/// </summary>
sealed class ReplicatedVolumes(
    IMemberList members, SlotTable slots, ClaimBook claims, GroupAuction auction, Proposer proposer, Replicator tables) : INodePart
{
    const string RecordPrefix = "gossip-volume-";

    static readonly TimeSpan CollectEvery = TimeSpan.FromSeconds(30);

    readonly TextRegisters registers = new(proposer, slots.Objects);
    readonly ReplicaPlanner planner = new(members, slots, claims, auction);
    readonly HashSet<Uid> writing = []; // looked up only
    Instant collectAt;

    public ReadOnlySpan<Type> Questions =>
        new[] { typeof(ListReplicatedVolumes), typeof(ReplicateVolume), typeof(PlanVolume), typeof(SwapVolumeRecord) };

    public void OnQuestion(RequestId id, Request question, Turn turn)
    {
        if (question is SwapVolumeRecord swap) Swap(id, swap, turn);
        else turn.Reply(id, question switch
        {
            ListReplicatedVolumes list => List(list, turn),
            ReplicateVolume replicate => Replicate(replicate, turn),
            _ => Plan((PlanVolume)question, turn),
        });
    }

    public void CheckHealth(List<HealthProblem> problems, Now now)
    {
        foreach (var volume in claims.Replicated)
        {
            var name = $"{volume.Claim.Namespace}/{volume.Claim.Name}";
            if (NodeId.Of(volume.Node) == members.Self && volume.Replica is { IsInSync: false } status)
                problems.Add(new HealthProblem("VolumeDegraded", $"the volume of claim {name} has only one copy: {status.Problem}"));
            else if (IsFirstAble() && volume.Replica is { IsInSync: false }
                && planner.IsLost(volume.Node, [], now.Monotonic))
                problems.Add(new HealthProblem("VolumeUnavailable",
                    $"the only current copy of claim {name} is on node {volume.Node}. Start that node, or see kubectl describe pvc"));
        }
    }

    bool IsFirstAble() => (Array.Find(members.Live.ToArray(), ReplicaNodes.IsAble) ?? members.Live[0]).Id == members.Self;

    /// <summary>Not in the claim's namespace, whose users could then promote a stale copy.</summary>
    static ObjectName RecordName(Uid? claim) => TextRegisters.NameOf(RecordPrefix + claim) with { Namespace = "kube-system" };

    void Swap(RequestId id, SwapVolumeRecord swap, Turn turn) => registers.Update(
        RecordName(swap.Claim), (text, _) => VolumeRecord.Parse(text) == swap.Expected ? swap.Next?.ToText() : null, turn,
        (result, later) => later.Reply(id, result.Error is { } error
            ? new Refused(RefusedBecause.Unavailable, error)
            : new VolumeRecordRead(VolumeRecord.Parse(result.Text))));

    ReplicatedVolumeList List(ListReplicatedVolumes list, Turn turn)
    {
        CollectRecords(turn);
        Uid[] deleted = [.. list.Present.Where(IsDeleted)];
        foreach (var claim in deleted)
        {
            claims.Usable.Remove(claim);
            planner.Forget(claim);
        }
        return new ReplicatedVolumeList([.. claims.Replicated], [.. claims.AwaitingReplication(members.Self)], [.. deleted]);
    }

    VolumeNoted Replicate(ReplicateVolume request, Turn turn)
    {
        if (slots.Objects.Find(request.Claim) is not { } claim) return new VolumeNoted();
        if ((request.Obstacle ?? claims.WhyNoReplication(members.Self)) is { } why) Publish(claim, new ReplicaStatus("", false, why), turn);
        else if (writing.Add(claim.Uid)) tables.Edit(claim.Uid, [ClaimBinding.ReplicatedCell], turn, (_, _) => writing.Remove(claim.Uid));
        return new VolumeNoted();
    }

    Reply Plan(PlanVolume request, Turn turn)
    {
        if (slots.Objects.Find(request.Claim) is not { } claim || LocalVolume.Of(claim) is not { } volume)
            return new Refused(RefusedBecause.NotFound, "the claim is deleted");
        var goals = planner.Plan(volume, request, turn.Monotonic);
        if (request.IsUsable) claims.Usable.Add(claim.Uid);
        else claims.Usable.Remove(claim.Uid);

        var record = request.Record;
        if (record is not null && NodeId.Of(record.Owner) == members.Self && record.Epoch > volume.Epoch && writing.Add(claim.Uid))
            tables.Raise(claim.Uid, ClaimOwner.Field, record.Epoch, new ClaimOwner(record.Epoch, record.Owner).Value, turn,
                (_, _) => writing.Remove(claim.Uid));
        if (NodeId.Of(record?.Owner ?? volume.Node) == members.Self && (record is not null || request.Problem.Length > 0))
            Publish(claim, StatusOf(record, goals, request.Problem), turn);
        return new VolumePlan(volume, goals, VolumeRecord.Parse(registers.Copy(RecordName(claim.Uid)).Text));
    }

    static ReplicaStatus StatusOf(VolumeRecord? record, VolumeGoals goals, string problem) =>
        record is { IsInSync: true } ? new(record.Replica, true, "")
        : problem.Length > 0 ? new("", false, problem)
        : goals.Replica.Length > 0 ? new(goals.Replica, false, $"node {goals.Replica} is catching up")
        : new("", false, "no other node can hold a copy. Start one, and run 'gossip doctor' there");

    void Publish(CatalogObject claim, ReplicaStatus status, Turn turn)
    {
        if (ReplicaStatus.Of(claim.Row, members.Self) != status && writing.Add(claim.Uid))
            tables.Edit(claim.Uid, [status.ToCell(members.Self)], turn, (_, _) => writing.Remove(claim.Uid));
    }

    bool IsDeleted(Uid claim) => tables.Covers(claim) && tables.Find(claim) is null;

    void CollectRecords(Turn turn)
    {
        if (turn.Monotonic < collectAt) return;
        collectAt = turn.Monotonic + CollectEvery;
        var first = RecordName(null);
        foreach (var record in slots.Objects.Between(first, first with { Name = RecordPrefix + "g" }).ToArray())
            if (Uid.TryParse(record.Name.Name[RecordPrefix.Length..]) is { } claim && IsDeleted(claim))
                proposer.Take(new DeleteObject(record.Name, null), null, turn);
    }
}
