namespace Gossip.Images.Storage;

/// <summary>The size of a file system in bytes, and how much of it is available.</summary>
readonly record struct DiskSpace(long Capacity, long Available)
{
    /// <summary>Blocks that only root may use count as used, as they do for the kubelet.</summary>
    public long Used => Capacity - Available;

    /// <summary>Of the file system that has the directory, or will have it.</summary>
    public static DiskSpace Of(string directory)
    {
        var path = Path.GetFullPath(directory);
        while (!Directory.Exists(path) && Path.GetDirectoryName(path) is { } above) path = above;
        if (OperatingSystem.IsWindows() && path.StartsWith(@"\\", StringComparison.Ordinal)) return default; // a share has no drive
        var drive = new DriveInfo(path);
        return new DiskSpace(drive.TotalSize, drive.AvailableFreeSpace);
    }
}
