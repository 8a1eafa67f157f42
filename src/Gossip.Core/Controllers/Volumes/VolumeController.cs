using Gossip.Core.Membership;
using Gossip.Core.Pods;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Registers;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Turns;

namespace Gossip.Core.Volumes;

/// <summary>
/// Decides everything about this node's copy of one replicated volume. The machine reports what it observes and gets its orders in the
/// response, so each decision rests on a fresh report and no command is running. <see cref="ReplicaPlanner"/> says what would be good,
/// and <see cref="VolumeRules"/> which step towards that is safe.
/// </summary>
/// <remarks>Inputs: <see cref="VolumeRequest"/>s. Outputs: <see cref="VolumeOrders"/>, swaps, holds on pods, and status.</remarks>
sealed class VolumeController
{
    /// <summary>A restored disk is noticed if its snapshot is older than this.</summary>
    static readonly TimeSpan VersionEvery = TimeSpan.FromSeconds(30);

    /// <summary>How long the first pod waits for the second copy.</summary>
    static readonly TimeSpan FirstSync = TimeSpan.FromSeconds(30);

    /// <summary>Until the next report: at rest, and while pods or writes wait for something that takes moments.</summary>
    static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(200), LookSoon = TimeSpan.FromMilliseconds(20);

    static readonly TimeSpan Retry = TimeSpan.FromSeconds(1);

    const string Promote = "gossip volume promote CLAIM NODE --accept-loss";

    readonly IMemberList members;
    readonly ClaimBook claims;
    readonly PodKeeper pods;
    readonly VolumeRegister register;
    readonly ReplicaPlanner planner;
    readonly ReplicaSessions sessions;
    readonly ReplicaServer server;
    readonly VolumeStatus status;
    readonly ImageUpkeep upkeep = new();
    readonly List<SessionTask> tasks = [];
    LocalVolume volume;
    CopyStatus? copy;
    VolumeGoals goals = new();
    RequestId? parked;
    VolumeCommand? running;
    string? hold, owner;
    Instant lookAt, retryAt, firstSyncEnds;
    bool isServerStep, isAtRest;

    public VolumeController(
        LocalVolume volume, IMemberList members, SlotTable slots, ClaimBook claims, ReplicaBids bids, PodKeeper pods,
        TextRegisters registers, IRowWriter writer)
    {
        this.volume = volume;
        this.members = members;
        this.claims = claims;
        this.pods = pods;
        planner = new ReplicaPlanner(members, slots, claims, bids);
        register = new VolumeRegister(registers, slots.Objects, volume.Uid, OnRegister);
        sessions = new ReplicaSessions(volume.Uid);
        server = new ReplicaServer(members, register);
        status = new VolumeStatus(Self, writer);
    }

    /// <summary>Its machine can power off: no daemon runs, and the record has changed as far as it can.</summary>
    public bool IsReleased => copy is { Mount: MountState.Unmounted, Serving: null } && isAtRest;

    string Self => members.NameOf(members.Self);
    VolumeRecord? Record => register.Record;

    public void OnReport(RequestId id, ReportCopy report, CatalogObject claim, Turn turn)
    {
        Wake(turn);
        parked = id;
        volume = LocalVolume.Of(claim)!;
        copy = report.Copy;
        if (running is { } command) OnPerformed(command, report.Error, turn);
        else if (report.Error is { } error) status.Report(error, volume, turn);
        running = null;

        upkeep.Observe(copy, turn.Monotonic);
        var peers = sessions.Observe(copy, turn.Monotonic);
        goals = Plan(copy, turn.Monotonic);
        Publish(claim, copy, peers, turn);
        tasks.AddRange(sessions.Check(copy, turn.Monotonic));
        var wait = Decide(copy, peers, turn);

        // A swap that ended at once has already asked for the next report.
        if (parked is null) return;
        if (running is not null || tasks.Count > 0) Respond(running, turn);
        else
        {
            lookAt = turn.Monotonic + wait;
            turn.Wake(new NodeTimer(NodeTimerKind.VolumeDue), wait);
        }
    }

    public void OnTask(ReportTask report, Turn turn)
    {
        server.OnEnded(report);
        foreach (var session in sessions.All) session.OnEnded(report, turn.Monotonic);
        Wake(turn);
    }

    public void OnPeer(RequestId id, ReplicaRequest request, Turn turn)
    {
        // Not behind the others, which may wait for the disk.
        if (request.Operation == ReplicaOperation.Check && copy is not null) turn.Reply(id, ReplicaServer.Describe(copy, request.Session));
        else server.Add(id, request, volume);
        if (server.IsBusy) Wake(turn);
    }

    public Reply OnMove(MoveVolume move, LocalVolume now, Turn turn)
    {
        if (now.Node == move.Node) return new VolumeMoving(IsDone: true);
        if (planner.Move(move.Node, Record, turn.Monotonic) is { } error) return new Refused(RefusedBecause.Conflict, error);
        return new VolumeMoving(IsDone: false, copy?.Progress.Copied ?? 0, copy?.Progress.Total ?? 0);
    }

    public void OnTimer(Turn turn)
    {
        if (turn.Monotonic >= lookAt) Wake(turn);
    }

    /// <summary>Asks the machine for a new report, if it is waiting.</summary>
    public void Wake(Turn turn)
    {
        if (parked is not null) Respond(null, turn);
    }

    /// <summary>The claim is deleted.</summary>
    public void End(Turn turn)
    {
        claims.Usable.Remove(volume.Uid);
        ReleasePods(turn);
        while (server.IsBusy) server.Fail("the claim is deleted", turn);
        isServerStep = false;
        Wake(turn);
    }

    void Respond(VolumeCommand? command, Turn turn)
    {
        var orders = new VolumeOrders([.. tasks], sessions.Numbers, command);
        var id = parked!.Value;
        tasks.Clear();
        parked = null;
        turn.Reply(id, orders);
    }

    VolumeGoals Plan(CopyStatus copy, Instant now)
    {
        if (sessions.Replica is { } replica && ImageUpkeep.OutgrowsReplica(volume, copy, replica)) planner.OnTooSmall(replica.Node, now);
        var planned = planner.Plan(volume, Record, copy, now);
        if (Record?.Owner != Self) return planned;
        return planned with
        {
            Replica = Record.Replica == "" && sessions.HaveWritesWaited(now) ? "" : planned.Replica,
            KeepsOwner = planned.KeepsOwner || upkeep.KeepsOwner,
            Grows = !planned.Stops && !planned.HandsOver && upkeep.Grows(volume, copy, sessions.Replica),
            IsVersionDue = now > register.ChangedAt + VersionEvery,
        };
    }

    void Publish(CatalogObject claim, CopyStatus copy, Peers peers, Turn turn)
    {
        var awaitsReplica = turn.Monotonic < firstSyncEnds && (Record is null || !Record.IsInSync && goals.Replica != "");
        if (copy.Mount == MountState.Mounted && (Record?.Owner ?? Self) == Self && !awaitsReplica) claims.Usable.Add(volume.Uid);
        else claims.Usable.Remove(volume.Uid);

        if ((Record?.Owner ?? volume.Node) != Self || Record is null && status.Error.Length == 0) return;
        status.Publish(claim, status.Of(Record, peers, goals, upkeep.Obstacle(volume, copy, sessions.Replica, turn.Monotonic)), turn);
        if (Record is not null) status.PublishOwner(volume, Record, turn);
    }

    /// <returns>How long to wait for the next report, if there is nothing to do.</returns>
    TimeSpan Decide(CopyStatus copy, Peers peers, Turn turn)
    {
        if (register.IsBusy) return LookEvery;
        isServerStep = false;
        if (server.Next(copy, turn) is { } requested)
        {
            isServerStep = true;
            if (requested.Task is { } task) tasks.Add(task);
            if (requested.UsesRegister) register.Swap(requested.Next, turn);
            running = requested.Command;
            return LookSoon;
        }
        if (turn.Monotonic < retryAt) return LookEvery;
        if (register.IsOutdated)
        {
            register.Swap(null, turn);
            return LookEvery;
        }

        var step = VolumeRules.Next(Self, volume, Record, copy, peers, goals);
        isAtRest = step.Action is VolumeAction.Nothing or VolumeAction.WaitForOperator && !planner.IsNeededByOwner;
        var keepsPodsStopped = step.Action is VolumeAction.Create or VolumeAction.Mount or VolumeAction.Quiesce or VolumeAction.Unmount
            || goals.NeedsPodsStopped && Record?.Owner == Self;
        if (!keepsPodsStopped && copy.Freeze != FreezeState.None) running = new EndFreeze();
        else
        {
            if (!keepsPodsStopped) ReleasePods(turn);
            running = CommandFor(step, copy, turn);
        }
        if (running is UnmountImage) claims.Usable.Remove(volume.Uid);
        return step.Action is VolumeAction.Quiesce && hold is not null ? LookSoon : LookEvery;
    }

    /// <summary>Null if the step needs none, or not yet.</summary>
    VolumeCommand? CommandFor(VolumeStep step, CopyStatus copy, Turn turn)
    {
        switch (step.Action)
        {
            case VolumeAction.Swap:
                register.Swap(step.Record, turn);
                return null;
            case VolumeAction.Serve or VolumeAction.Resume or VolumeAction.CatchUp or VolumeAction.Confirm:
                var session = step.IsForSuccessor ? sessions.Successor! : sessions.Replica!;
                if (session.Begin(step, copy, turn.Monotonic) is { } task) tasks.Add(task);
                return null;
            case VolumeAction.CheckReplica:
                if (sessions.Replica!.Check(turn.Monotonic) is { } check) tasks.Add(check);
                return null;
            case VolumeAction.Create:
                return StopPods("is being replicated", turn) ? new CreateImage(volume.Size) : null;
            case VolumeAction.Mount:
                if (!StopPods("is being mounted again", turn)) return null;
                return Record!.IsInSync ? sessions.CommandFor(step) : upkeep.Mount(volume, goals, turn.Monotonic);
            case VolumeAction.Quiesce:
                if (hold is null && copy.IsOpen && !goals.Stops) return null;
                var areStopped = StopPods(goals.Grows ? "is growing" : "is being moved", turn);
                return areStopped && copy.Freeze == FreezeState.None ? new BeginFreeze() : null;
            case VolumeAction.WaitForOperator:
                status.Report(
                    !copy.HasFiles ? "that copy is gone. Restore a backup, or use an older copy: " + Promote
                    : Record is null ? "the record of its copies is lost. Name the node that ran its pods last: " + Promote
                    : "that copy is older than the cluster's record, as after a restore. To use it anyway: " + Promote, volume, turn);
                return null;
            default:
                return sessions.CommandFor(step);
        }
    }

    void OnPerformed(VolumeCommand command, string? error, Turn turn)
    {
        var now = turn.Monotonic;
        if (command is MountAlone mount) upkeep.OnMounted(mount, error, now);
        var isBlamed = sessions.OnPerformed(command, error, now);
        if (error is not null && !isBlamed) OnFailure(error, turn);
        if (error is null && command is CreateImage) firstSyncEnds = now + FirstSync;
        if (error is null && command is (MountAlone or MountWith)) status.Clear();
    }

    void OnRegister(string? error, Turn turn)
    {
        if (error is not null)
        {
            // A machine that shuts down does not wait for a majority.
            isAtRest = true;
            OnFailure(error, turn);
        }
        else Follow(Record, turn);
        Wake(turn);
    }

    void Follow(VolumeRecord? record, Turn turn)
    {
        if (record?.Owner != owner) upkeep.OnNewOwner(turn.Monotonic);
        if (record?.Owner != owner || record is { IsInSync: true }) status.Clear();
        owner = record?.Owner;
        status.OnRecord(record, volume, turn);
        if (record is { IsInSync: true })
        {
            planner.OnSync(record.Replica);
            firstSyncEnds = default;
        }
        foreach (var ended in sessions.Follow(owner == Self ? record : null).Where(session => session.Peer.HasFailed))
        {
            planner.OnFailure(ended.Node, ended.Failure, turn.Monotonic);
            if (ended.Failure is { } failure) status.Report(failure, volume, turn);
        }
    }

    void OnFailure(string error, Turn turn)
    {
        if (isServerStep) server.Fail(error, turn);
        else
        {
            status.Report(error, volume, turn);
            retryAt = turn.Monotonic + Retry;
        }
        isServerStep = false;
    }

    /// <summary>Keeps the volume's pods stopped until <see cref="ReleasePods"/>. True once they have ended.</summary>
    bool StopPods(string reason, Turn turn)
    {
        hold ??= reason;
        return !pods.Hold(volume.Uid, hold, turn).IsInUse;
    }

    void ReleasePods(Turn turn)
    {
        if (hold is not null) pods.Release(volume.Uid, hold, turn);
        hold = null;
    }
}
