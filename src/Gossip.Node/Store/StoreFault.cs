namespace Gossip.Node.Store;

/// <summary>
/// The data folder cannot be used. After one of these nothing more is written: what a failed write or fsync left on
/// the disk is unknown until the log is read again. The message says what to do.
/// </summary>
sealed class StoreFault(string message, Exception? cause = null) : IOException(message, cause)
{
    const int NoSpace = 28, QuotaExceeded = 122; // ENOSPC, EDQUOT
    const int QuotaExceededOnMac = 69;
    const int ReadOnlyFileSystem = 30; // EROFS

    // ERROR_DISK_FULL, ERROR_HANDLE_DISK_FULL, ERROR_DISK_QUOTA_EXCEEDED
    const int WindowsFull = unchecked((int)0x80070070), WindowsHandleFull = unchecked((int)0x80070027);
    const int WindowsQuota = unchecked((int)0x8007050F);

    internal static bool IsFull(Exception fault) =>
        fault is IOException { HResult: NoSpace or QuotaExceeded or WindowsFull or WindowsHandleFull or WindowsQuota }
        || (OperatingSystem.IsMacOS() && fault is IOException { HResult: QuotaExceededOnMac });

    internal static StoreFault Writing(string folder, Exception fault) => new(
        IsFull(fault)
            ? $"the disk of the data directory {folder} is full. Free some space and start the node again"
        : fault is IOException { HResult: ReadOnlyFileSystem }
            ? $"the data directory {folder} cannot be used: {fault.Message.TrimEnd('.')}. If it should be writable, check the disk. "
                + "Otherwise set DataFolder (gossip run: --data) to a writable directory, such as a mounted volume"
            : $"the data directory {folder} cannot be used: {fault.Message.TrimEnd('.')}. "
                + "Check the disk, its file system and the directory's permissions, then start the node again", fault);

    /// <param name="other">The owner: its name in quotes, or its id.</param>
    internal static StoreFault OfOtherNode(string folder, string other, string node) => new(
        $"the data directory {folder} belongs to another node, {other}, not to '{node}'. Two nodes that start from one directory would "
        + "undo each other's writes. Start the node under its original name, or choose another directory");
}
