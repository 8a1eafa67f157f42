namespace Gossip.Core.Volumes;

/// <summary>The programs between a mounted volume and the writer daemon, which holds the disks.</summary>
enum MountState : byte { Unmounted, Mounted, Broken }

/// <summary>What the owner last heard of the daemon of the record's session.</summary>
enum ReplicaState : byte { Unknown, Serving, Silent, Gone }

/// <summary>
/// What a node observes of its own copy of a volume. After the node's restart, the daemons that survived tell most of it.
/// </summary>
sealed record CopyState
{
    /// <summary>The <see cref="Version"/> of a copy that is being overwritten, and the <see cref="Writer"/> without a replica.</summary>
    public const long None = 0;

    public bool HasFiles { get; init; }

    /// <summary>The last version of the record that the copy has stored; null if it never took part.</summary>
    public long? Version { get; init; }

    public MountState Mount { get; init; }

    /// <summary>The session that the writer daemon sends to; null if it does not run.</summary>
    public long? Writer { get; init; }

    /// <summary>The session of this node's replica daemon; null if it runs none.</summary>
    public long? Serving { get; init; }

    public ReplicaState Replica { get; init; }

    /// <summary>A write failed at the replica.</summary>
    public bool ReplicaMissedWrite { get; init; }

    /// <summary>Writes have waited too long.</summary>
    public bool IsStalled { get; init; }

    /// <summary>The last session whose replica got all chunks that differed.</summary>
    public long CaughtUp { get; init; }

    /// <summary>The last version that a replica stored, after syncing its disk.</summary>
    public long Confirmed { get; init; }

    /// <summary>The pods have stopped, and the file system is synced.</summary>
    public bool IsIdle { get; init; }
}

/// <summary>What would be good for a volume. None of it matters for safety: the simulator draws it at random.</summary>
sealed record VolumeGoals
{
    /// <summary>The node that should have the second copy; empty if none can.</summary>
    public string Replica { get; init; } = "";

    public bool IsOwnerLost { get; init; }

    /// <summary>The replica should become the owner.</summary>
    public bool HandsOver { get; init; }

    public bool Grows { get; init; }

    /// <summary>The record's version is old, so a disk restored from a recent snapshot would pass for current.</summary>
    public bool IsVersionDue { get; init; }
}
