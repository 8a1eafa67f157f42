using Gossip.Core.Membership;
using Gossip.Core.Pods;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Registers;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Turns;

namespace Gossip.Core.Volumes;

/// <summary>Has a <see cref="VolumeController"/> for each replicated volume that this machine reports on.</summary>
sealed class ReplicatedVolumes(
    IMemberList members, SlotTable slots, ClaimBook claims, ReplicaBids bids, PodKeeper pods, Proposer proposer, Replicator tables)
    : INodePart, IMemberObserver
{
    static readonly TimeSpan CollectEvery = TimeSpan.FromSeconds(30);

    readonly TextRegisters registers = new(proposer, slots.Objects);
    readonly SortedDictionary<Uid, VolumeController> controllers = [];
    readonly HashSet<Uid> writing = []; // looked up only
    Instant collectAt;

    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.VolumeDue];

    public ReadOnlySpan<Type> Questions => new[]
    {
        typeof(ListReplicatedVolumes), typeof(ReplicateVolume), typeof(ReportCopy), typeof(ReportTask), typeof(ReplicaRequest),
        typeof(MoveVolume), typeof(CheckRelease),
    };

    public void OnQuestion(RequestId id, Request question, Turn turn)
    {
        if (question is VolumeRequest request) Route(id, request, turn);
        else turn.Reply(id, question is ListReplicatedVolumes list ? List(list, turn) : Replicate((ReplicateVolume)question, turn));
    }

    public void OnTimer(NodeTimer timer, Turn turn)
    {
        foreach (var controller in controllers.Values) controller.OnTimer(turn);
    }

    public void OnMember(in MemberChange change, Turn turn)
    {
        if (change.Before?.IsShuttingDown == change.After?.IsShuttingDown) return;
        foreach (var controller in controllers.Values) controller.Wake(turn);
    }

    public void CheckHealth(List<HealthProblem> problems, Now now)
    {
        foreach (var volume in claims.Replicated)
        {
            var name = $"{volume.Claim.Namespace}/{volume.Claim.Name}";
            if (NodeId.Of(volume.Node) == members.Self && volume.Replica is { IsInSync: false } status)
                problems.Add(claims.Usable.Contains(volume.Uid)
                    ? new HealthProblem("VolumeDegraded", $"the volume of claim {name} has only one copy: {status.Problem}")
                    : new HealthProblem("VolumeDegraded", $"the volume of claim {name} is not ready for its pods: {status.Problem}"));
            else if (IsFirstAble() && volume.Replica is { IsInSync: false }
                && !slots.Nodes.Answers(NodeId.Of(volume.Node), null, now.Monotonic))
                problems.Add(new HealthProblem("VolumeUnavailable",
                    $"the only current copy of claim {name} is on node {volume.Node}. Start that node, or see kubectl describe pvc"));
        }
    }

    bool IsFirstAble() => (Array.Find(members.Live.ToArray(), ReplicaNodes.IsAble) ?? members.Live[0]).Id == members.Self;

    void Route(RequestId id, VolumeRequest request, Turn turn)
    {
        if (slots.Objects.Find(request.Claim) is not { } claim || LocalVolume.Of(claim) is not { IsReplicated: true } volume)
        {
            turn.Reply(id, new Refused(RefusedBecause.NotFound, "this node knows no such replicated volume"));
            return;
        }
        if (!controllers.TryGetValue(claim.Uid, out var controller))
            controller = controllers[claim.Uid] = new VolumeController(volume, members, slots, claims, bids, pods, registers, tables);
        switch (request)
        {
            case ReportCopy report:
                controller.OnReport(id, report, claim, turn);
                break;
            case ReplicaRequest call:
                controller.OnPeer(id, call, turn);
                break;
            case ReportTask ended:
                controller.OnTask(ended, turn);
                turn.Reply(id, new VolumeNoted());
                break;
            case MoveVolume move:
                turn.Reply(id, controller.OnMove(move, volume, turn));
                break;
            default:
                turn.Reply(id, new VolumeReleased(controller.IsReleased));
                break;
        }
    }

    ReplicatedVolumeList List(ListReplicatedVolumes list, Turn turn)
    {
        CollectRecords(turn);
        foreach (var claim in controllers.Keys.Where(IsDeleted).ToArray())
        {
            controllers[claim].End(turn);
            controllers.Remove(claim);
        }
        return new ReplicatedVolumeList(
            [.. claims.Replicated], [.. claims.AwaitingReplication(members.Self)], [.. list.Present.Where(IsDeleted)]);
    }

    VolumeNoted Replicate(ReplicateVolume request, Turn turn)
    {
        if (slots.Objects.Find(request.Claim) is not { } claim) return new VolumeNoted();
        var status = (request.Obstacle ?? claims.WhyNoReplication(members.Self)) is { } why ? new ReplicaStatus("", false, why) : null;
        var cells = status?.ToCells(members.Self) ?? [ClaimBinding.ReplicatedCell];
        if ((status is null || status != ReplicaStatus.Of(claim.Row, members.Self)) && writing.Add(claim.Uid))
            tables.Edit(claim.Uid, cells, turn, (_, _) => writing.Remove(claim.Uid));
        return new VolumeNoted();
    }

    bool IsDeleted(Uid claim) => tables.Covers(claim) && tables.Find(claim) is null;

    void CollectRecords(Turn turn)
    {
        if (turn.Monotonic < collectAt) return;
        collectAt = turn.Monotonic + CollectEvery;
        var first = VolumeRegister.NameOf(null);
        foreach (var record in slots.Objects.Between(first, first with { Name = VolumeRegister.Prefix + "g" }).ToArray())
            if (Uid.TryParse(record.Name.Name[VolumeRegister.Prefix.Length..]) is { } claim && IsDeleted(claim))
                proposer.Take(new DeleteObject(record.Name, null), null, turn);
    }
}
