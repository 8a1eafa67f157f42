using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Turns;

namespace Gossip.Core.Volumes;

/// <summary>What a request needs next: a command, a task, or a read or swap of the record. With none of them, it waits.</summary>
readonly record struct ServerStep(
    VolumeCommand? Command = null, SessionTask? Task = null, bool UsesRegister = false, VolumeRecord? Next = null);

/// <summary>
/// Serves the requests of other nodes for one volume, in order. Each is an iterator, which the controller resumes with a fresh report
/// once the step that it yielded is done. The rules pause meanwhile.
/// </summary>
sealed class ReplicaServer(IMemberList members, VolumeRegister register)
{
    static readonly ServerStep Wait = default, ReadRecord = new(UsesRegister: true);

    readonly Queue<(RequestId Id, IEnumerator<ServerStep> Steps)> requests = [];
    CopyStatus copy = new();
    Instant now;
    Reply? response;
    ReportTask? ended;

    public bool IsBusy => requests.Count > 0;

    Member Self => members.Find(members.Self)!;

    public static ReplicaResponse Describe(CopyStatus copy, long session) => new(copy.Serving == session)
    {
        IsMounted = copy.Mount == MountState.Mounted,
        IsClean = copy.IsClean,
        FreeSpace = copy.FreeSpace,
    };

    public void Add(RequestId id, ReplicaRequest request, LocalVolume volume) => requests.Enqueue((id, (request.Operation switch
    {
        ReplicaOperation.Serve => Serve(request),
        ReplicaOperation.Resume => Resume(request),
        ReplicaOperation.Confirm => Confirm(request),
        ReplicaOperation.Promote => Promote(volume),
        _ => Check(request),
    }).GetEnumerator()));

    public void OnEnded(ReportTask report) => ended = report.Task.Session == CopyStatus.None ? report : ended;

    /// <summary>Null when all requests are served.</summary>
    public ServerStep? Next(CopyStatus observed, Turn turn)
    {
        copy = observed;
        now = turn.Monotonic;
        while (requests.TryPeek(out var first))
        {
            if (first.Steps.MoveNext()) return first.Steps.Current;
            turn.Reply(requests.Dequeue().Id, response!);
        }
        return null;
    }

    /// <summary>The last step has failed.</summary>
    public void Fail(string error, Turn turn) => turn.Reply(requests.Dequeue().Id, Reject(error));

    IEnumerable<ServerStep> Check(ReplicaRequest request)
    {
        response = Describe(copy, request.Session);
        yield break;
    }

    IEnumerable<ServerStep> Serve(ReplicaRequest request)
    {
        yield return ReadRecord;
        if (Self.IsShuttingDown) response = Reject("its machine is shutting down");
        else if (!VolumeRules.MayServe(Self.Name, register.Record, copy, request.Session))
            response = Reject("it is not this volume's replica any more");
        else
        {
            yield return new(new StartReplica(request.Session, request.ListenAt ?? Self.Address, request.Size));
            response = Served(request);
        }
    }

    IEnumerable<ServerStep> Resume(ReplicaRequest request)
    {
        if (copy.Serving != request.Session)
        {
            yield return ReadRecord;
            if (VolumeRules.MayServeAsItIs(Self.Name, register.Record, copy, request.Session))
                yield return new(new StartReplica(request.Session, request.ListenAt ?? Self.Address, Size: null));
        }

        // A write of the last writer could otherwise land after a later one of the next.
        var deadline = now + ReplicaSession.ResumeTimeout;
        while (copy.HasClient && now < deadline) yield return Wait;
        if (copy.HasClient)
        {
            response = Reject("its daemon still has a connection of the last writer");
            yield break;
        }

        // The next writer skips a flush if it has not written itself.
        if (copy.Serving == request.Session) yield return new(new SyncImage());
        response = Served(request);
    }

    IEnumerable<ServerStep> Confirm(ReplicaRequest request)
    {
        if (VolumeRules.MayConfirm(copy, request.Session)) yield return new(new SyncImage());
        var isServing = VolumeRules.MayConfirm(copy, request.Session);
        if (isServing && copy.Version < request.Version) yield return new(new StoreVersion(request.Version));
        response = new ReplicaResponse(isServing);
    }

    IEnumerable<ServerStep> Promote(LocalVolume volume)
    {
        yield return ReadRecord;
        if (VolumeRules.Force(Self.Name, volume, register.Record, copy) is not { } forced)
        {
            response = Reject($"node {Self.Name} has no whole copy of this volume. Try another node, or restore a backup");
            yield break;
        }
        var owner = register.Record?.Owner ?? volume.Node;
        var works = register.Record is not null && copy.Mount == MountState.Mounted;
        if (owner != Self.Name)
        {
            ended = null;
            yield return new(Task: new CallReplica(owner, new(volume.Uid, ReplicaOperation.Check), ReplicaSession.CheckTimeout));
            while (ended is null) yield return Wait;
            works = ended.Response is { IsMounted: true };
        }
        if (works)
        {
            response = Reject($"the volume works on node {owner}. To change its node, use 'gossip volume move CLAIM NODE'");
            yield break;
        }
        if (owner != Self.Name) yield return new(new UnmountImage());
        yield return new(UsesRegister: true, Next: forced);
        var hasWon = register.Record == forced;
        if (hasWon) yield return new(new StoreVersion(forced.Version));
        response = hasWon ? new ReplicaResponse(false) : Reject("the volume's copies have just changed: see 'gossip volume list'");
    }

    Reply Served(ReplicaRequest request) =>
        copy.Serving == request.Session ? new ReplicaResponse(true) { Endpoint = copy.Daemon } : Reject("its daemon has ended");

    static Refused Reject(string why) => new(RefusedBecause.Conflict, why);
}
