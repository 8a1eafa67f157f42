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

    /// <summary>A message or page takes whole batches or entries up to this size, and always one.</summary>
    public const int MessageBytes = BatchBytes;

    /// <summary>Counted for each entry besides its key and value. It also bounds the entries of a message.</summary>
    public const int EntryBytes = 64;
}
