using System.Collections.Immutable;
using Gossip.Core.Primitives;

namespace Gossip.Core.Volumes;

/// <summary>An owner's sessions with the nodes that its record names, and which of them is to blame when writes wait.</summary>
sealed class ReplicaSessions(Uid claim)
{
    /// <summary>How long writes wait for a peer whose node is silent too, and for one that may only be slow.</summary>
    static readonly TimeSpan SilentStall = TimeSpan.FromSeconds(4), MaxStall = TimeSpan.FromSeconds(15);

    /// <summary>Without a replica, a stall means a deadlock, as under memory pressure. The front can take 16 s to reconnect.</summary>
    static readonly TimeSpan LoneStall = TimeSpan.FromSeconds(25);

    Instant? progressAt;
    Instant writerStartedAt;

    public ReplicaSession? Replica { get; private set; }
    public ReplicaSession? Successor { get; private set; }

    public IEnumerable<ReplicaSession> All => new[] { Replica, Successor }.OfType<ReplicaSession>();

    public ImmutableArray<long> Numbers => [.. All.Select(session => session.Number)];

    /// <param name="own">The record if this node is its owner, else null.</param>
    /// <returns>The sessions that have ended.</returns>
    public ReplicaSession[] Follow(VolumeRecord? own)
    {
        ReplicaSession[] before = [.. All];
        Replica = Continue(own?.Replica, own?.Session);
        Successor = Continue(own?.Successor, own?.SuccessorSession);
        Replica?.IsInSync = own!.IsInSync;
        return [.. before.Except(All)];

        ReplicaSession? Continue(string? node, long? number) => node is null or ""
            ? null
            : Array.Find(before, known => known.Node == node && known.Number == number) ?? new ReplicaSession(claim, node, number!.Value);
    }

    /// <summary>For the steps that need nothing but the sessions; null for the others.</summary>
    public VolumeCommand? CommandFor(VolumeStep step) => step.Action switch
    {
        VolumeAction.StoreVersion => new StoreVersion(step.Record!.Version),
        VolumeAction.Mount => new MountWith(Replica!.TakeEndpoint()!),
        VolumeAction.Unmount => new UnmountImage(),
        VolumeAction.WriteAlone => new StartWriter(null, null),
        VolumeAction.Connect => new StartWriter(Replica!.TakeEndpoint(), Successor?.TakeEndpoint()),
        VolumeAction.StopWriter => new StopWriter(),
        VolumeAction.StopServing => new StopReplica(),
        VolumeAction.RemoveCopy => new RemoveImage(),
        _ => null,
    };

    /// <returns>Whether a session takes the blame for the error.</returns>
    public bool OnPerformed(VolumeCommand command, string? error, Instant now)
    {
        if (command is StartWriter or MountAlone or MountWith) writerStartedAt = now;
        if (command is UnmountImage or MountWith) Replica?.Forget();
        var blamed = error is null ? null : command switch
        {
            StartWriter { Successor: not null } => Successor,
            StartWriter { Replica: not null } or MountWith => Replica,
            _ => null,
        };
        blamed?.Fail(error!);
        return blamed is not null;
    }

    /// <summary>A new session restarts the writer, which would hide a deadlock.</summary>
    public bool HaveWritesWaited(Instant now) => now > progressAt + SilentStall;

    public Peers Observe(CopyStatus copy, Instant now)
    {
        if (!copy.IsWaiting || progressAt is null) progressAt = now;
        var stall = now - (progressAt.Value > writerStartedAt ? progressAt.Value : writerStartedAt);
        var isAlone = copy.Writer == CopyStatus.None;

        // If both respond, the successor is given up first.
        var slowLimit = Successor is null ? MaxStall : MaxStall + SilentStall;
        Replica?.SetStalled(stall > (isAlone ? LoneStall : Replica.Peer.State == ReplicaState.Silent ? SilentStall : slowLimit));
        Successor?.SetStalled(stall > (Successor.Peer.State == ReplicaState.Silent ? SilentStall : MaxStall));
        return new Peers(Replica?.Peer ?? new(), Successor?.Peer ?? new(), isAlone && stall > LoneStall);
    }

    /// <summary>The checks that are due, of the peers that the writer sends to.</summary>
    public IEnumerable<SessionTask> Check(CopyStatus copy, Instant now) => All
        .Where(session => session.Number == copy.Writer || session.Number == copy.SecondWriter)
        .Select(session => session.Check(now)).OfType<SessionTask>();
}
