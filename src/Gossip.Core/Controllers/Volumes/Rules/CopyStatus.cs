namespace Gossip.Core.Volumes;

/// <summary>The programs between a mounted volume and the writer daemon, which holds the disks.</summary>
enum MountState : byte { Unmounted, Mounted, Broken }

/// <summary><see cref="Done"/> also after a failed attempt, which leaves nothing to wait for.</summary>
enum FreezeState : byte { None, Pending, Done }

/// <summary>Where a replica daemon listens, and the key of its session.</summary>
sealed record ReplicaEndpoint(long Session, string Address, int Port, string Key)
{
    public override string ToString() => $"{Address}:{Port}";
}

/// <summary>
/// What a machine observes of its own copy of a volume. After the node's restart, the daemons that survived tell most of it.
/// </summary>
sealed record CopyStatus
{
    /// <summary>The <see cref="Version"/> of a copy that is being overwritten, and the <see cref="Writer"/> without a replica.</summary>
    public const long None = 0;

    public bool HasFiles { get; init; }

    /// <summary>The last version of the record that the copy has stored; null if it never took part.</summary>
    public long? Version { get; init; }

    /// <summary>Bytes of the image.</summary>
    public long Length { get; init; }

    /// <summary>Bytes of its file system: less than <see cref="Length"/> only after growing was interrupted.</summary>
    public long Size { get; init; }

    /// <summary>Free bytes of the machine's disk.</summary>
    public long FreeSpace { get; init; }

    public MountState Mount { get; init; }

    /// <summary>The mounted file system has found an error in itself, and no disk has failed.</summary>
    public bool HasErrors { get; init; }

    /// <summary>The unmounted file system is marked as having errors.</summary>
    public bool NeedsCheck { get; init; }

    /// <summary>The session that the writer daemon sends to; null if it does not run.</summary>
    public long? Writer { get; init; }

    /// <summary>A second session that it sends to, or <see cref="None"/>.</summary>
    public long SecondWriter { get; init; }

    /// <summary>A write failed at another machine.</summary>
    public bool ReplicaMissedWrite { get; init; }

    /// <summary>Writes wait, and none has completed since the last report.</summary>
    public bool IsWaiting { get; init; }

    /// <summary>A backup or a copy of files has the volume open.</summary>
    public bool IsOpen { get; init; }

    public FreezeState Freeze { get; init; }

    /// <summary>It was unmounted while frozen, and nothing has opened the image since. So an in-sync replica is equal to it.</summary>
    public bool IsClean { get; init; }

    /// <summary>Of this machine's replica daemon; null if it runs none.</summary>
    public ReplicaEndpoint? Daemon { get; init; }

    public long? Serving => Daemon?.Session;

    /// <summary>The replica daemon has a connection.</summary>
    public bool HasClient { get; init; }

    /// <summary>Bytes that the running catch-up has copied, and has to copy in all.</summary>
    public (long Copied, long Total) Progress { get; init; }
}
