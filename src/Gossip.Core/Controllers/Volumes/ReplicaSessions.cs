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

    public void OnWriterStarted(Instant now) => writerStartedAt = now;

    /// <summary>A new session restarts the writer, which would hide a deadlock.</summary>
    public bool HaveWritesWaited(Instant now) => now > progressAt + SilentStall;

    public Peers Observe(CopyState copy, Instant now)
    {
        if (!copy.IsWaiting || progressAt is null) progressAt = now;
        var stall = now - (progressAt.Value > writerStartedAt ? progressAt.Value : writerStartedAt);
        var isAlone = copy.Writer == CopyState.None;

        // If both respond, the successor is given up first.
        var slowLimit = Successor is null ? MaxStall : MaxStall + SilentStall;
        Replica?.SetStalled(stall > (isAlone ? LoneStall : Replica.Peer.State == ReplicaState.Silent ? SilentStall : slowLimit));
        Successor?.SetStalled(stall > (Successor.Peer.State == ReplicaState.Silent ? SilentStall : MaxStall));
        return new Peers(Replica?.Peer ?? new(), Successor?.Peer ?? new(), isAlone && stall > LoneStall);
    }

    /// <summary>The checks that are due, of the peers that the writer sends to.</summary>
    public IEnumerable<SessionTask> Check(CopyState copy, Instant now) => All
        .Where(session => session.Number == copy.Writer || session.Number == copy.SecondWriter)
        .Select(session => session.Check(now)).OfType<SessionTask>();
}
