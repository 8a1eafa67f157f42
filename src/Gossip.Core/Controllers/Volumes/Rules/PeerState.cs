namespace Gossip.Core.Volumes;

/// <summary>What the owner last heard of the daemon of a session.</summary>
enum ReplicaState : byte
{
    Unknown,
    Serving,

    /// <summary>The former owner has an equal copy, and starts a daemon on request.</summary>
    Waiting,
    Silent,
    Gone,
}

/// <summary>What an owner knows of the other end of one session. It forgets this when it restarts.</summary>
sealed record PeerState
{
    public ReplicaState State { get; init; }

    /// <summary>Writes have waited too long for it.</summary>
    public bool IsStalled { get; init; }

    /// <summary>A daemon that no writer is connected to. It is forgotten once a writer has had it.</summary>
    public ReplicaEndpoint? Endpoint { get; init; }

    /// <summary>It got all chunks that differed.</summary>
    public bool HasCaughtUp { get; init; }

    /// <summary>The last version that it stored, after syncing its disk.</summary>
    public long Confirmed { get; init; }

    public bool HasFailed => IsStalled || State == ReplicaState.Gone;
}

/// <summary>The sessions that the record names.</summary>
/// <param name="IsStalled">Writes have waited too long although they go to no other machine.</param>
sealed record Peers(PeerState Replica, PeerState Successor, bool IsStalled = false)
{
    public static readonly Peers None = new(new(), new());
}
