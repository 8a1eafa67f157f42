namespace Gossip.Images.Storage;

/// <summary>The size of a file system in bytes, and how much of it is available.</summary>
/// <remarks>As in the percentage that <c>df</c> shows, blocks that are reserved for root count as neither.</remarks>
readonly record struct DiskSpace(long Capacity, long Available)
{
    public long Used => Capacity - Available;

    /// <summary>Of the file system that has the directory, or will have it.</summary>
    public static DiskSpace Of(string directory)
    {
        var path = Path.GetFullPath(directory);
        while (!Directory.Exists(path) && Path.GetDirectoryName(path) is { } above) path = above;
        if (OperatingSystem.IsWindows() && path.StartsWith(@"\\", StringComparison.Ordinal)) return default; // a share has no drive
        var drive = new DriveInfo(path);
        var available = drive.AvailableFreeSpace;
        return new DiskSpace(drive.TotalSize - drive.TotalFreeSpace + available, available);
    }
}
