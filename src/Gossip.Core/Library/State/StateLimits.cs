namespace Gossip.Core.State;

/// <summary>The bounds on the durable state of a singleton or shard.</summary>
static class StateLimits
{
    public const int KeyBytes = 1024, ValueBytes = 256 << 10;

    /// <summary>By <see cref="StateEntry.Size"/>, as are the following.</summary>
    public const int BatchBytes = 512 << 10;

    /// <summary>Copies are kept in memory, and a new one is written to the log in one turn.</summary>
    public const long GroupBytes = 32 << 20;

    /// <summary>All copies on the owner's host.</summary>
    public const long HostBytes = 256 << 20;

    /// <summary>See <see cref="HostQuota"/>. One host may get all copies of another.</summary>
    public const long HostReserveBytes = HostBytes;

    /// <summary>A message or page takes whole batches or entries up to this size, and always one.</summary>
    public const int MessageBytes = BatchBytes;

    /// <summary>One change of a partition, whose keys are longer than the app's. A larger one travels as a snapshot.</summary>
    public const int AppendBytes = 768 << 10;

    /// <summary>Each takes memory, also if it is empty. The instances' partitions together hold about two million.</summary>
    public const int StatesInPartition = 8192;

    /// <summary>Counted for each entry besides its key and value. It also bounds the entries of a message.</summary>
    public const int EntryBytes = 64;

    /// <summary>Health warns from 80% of a limit.</summary>
    public static bool IsNear(long used, long limit) => used >= limit / 5 * 4;

    /// <summary>Null unless a write would exceed a limit.</summary>
    public static StateFailed? Check(long growth, long stateBytes, long hostBytes, long maxHostBytes)
    {
        if (growth <= 0) return null;
        if (stateBytes + growth > GroupBytes)
            return new StateFailed(StateFailure.TooLarge, $"it would exceed {GroupBytes >> 20} MiB. Delete keys, or use more shards");

        if (hostBytes + growth <= maxHostBytes) return null;
        return new StateFailed(
            StateFailure.TooLarge, $"all state on its host would exceed {maxHostBytes >> 20} MiB. Delete keys, or add hosts");
    }
}
