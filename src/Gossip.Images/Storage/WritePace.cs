using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Gossip.Images.Storage;

/// <summary>
/// Follows a long series of writes. It stops them before the disk is full, since the node's own data is on it too. And it starts the
/// write-back early, so that the final sync has little left to wait for.
/// </summary>
sealed partial class WritePace(string directory)
{
    const long Step = 2 << 20, MaxReserve = 256 << 20;
    const int StartWriting = 2; // SYNC_FILE_RANGE_WRITE

    long sinceCheck;

    /// <param name="file">Null for what has no content.</param>
    /// <exception cref="IOException">Less than 1 % of the disk, and less than 256 MiB, is left.</exception>
    public void Wrote(SafeFileHandle? file, long bytes)
    {
        if ((sinceCheck += bytes) < Step) return;
        sinceCheck = 0;
        if (file is not null && OperatingSystem.IsLinux() && Environment.Is64BitProcess) _ = sync_file_range(file, 0, 0, StartWriting);
        var disk = DiskSpace.Of(directory);
        if (disk.Available < Math.Min(disk.Capacity / 100, MaxReserve))
            throw new IOException("no space left on the data directory's disk. Free some, or use a larger one");
    }

    [LibraryImport("libc")] private static partial int sync_file_range(SafeFileHandle file, long offset, long count, int flags);
}
