using System.Buffers.Binary;

namespace Gossip.Volumes.Storage;

/// <summary>Looks at an ext4 image without mounting it.</summary>
static class ImageMounts
{
    /// <summary>Its loop device lasts until it is unmounted in every mount namespace, and all its writes are in the image.</summary>
    public static bool IsMounted(string image) => DevicesOf(image).Length > 0;

    /// <summary>Null if it is mounted nowhere in this namespace.</summary>
    public static string? FindMount(string image)
    {
        var numbers = DevicesOf(image);
        return MountTable.Read().FirstOrDefault(mount => mount.Root == "/" && numbers.Contains(mount.Device)).Path;
    }

    /// <summary>As <c>df</c> counts. The superblock is current only while the image is not mounted.</summary>
    public static long UsedBytes(string image)
    {
        if (FindMount(image) is { } mount) return UsedBytesAt(mount);
        const int Start = 1024, Blocks = 0x4, FreeBlocks = 0xC, BlockShift = 0x18, Overhead = 0x248;
        var superblock = new byte[1024];
        using (var file = File.OpenHandle(image, share: FileShare.ReadWrite)) RandomAccess.Read(file, superblock, Start);
        return Math.Max(0, At(Blocks) - At(FreeBlocks) - At(Overhead)) << (10 + (int)At(BlockShift));

        long At(int offset) => BinaryPrimitives.ReadUInt32LittleEndian(superblock.AsSpan(offset));
    }

    public static long UsedBytesAt(string mount) => new DriveInfo(mount) is var drive ? drive.TotalSize - drive.TotalFreeSpace : 0;

    /// <summary>
    /// Their numbers. losetup would query every device's file, and hang on a replicated volume that is stalled. The kernel shows only
    /// the end of the path if the namespace in which the device was set up is gone.
    /// </summary>
    static string[] DevicesOf(string image)
    {
        var path = VolumeCalls.RealPath(image);
        return !ClaimImages.Possible ? [] :
        [
            .. from device in Directory.GetFileSystemEntries("/sys/block", "loop*")
               where TryRead($"{device}/loop/backing_file") is { Length: > 0 } file && path.EndsWith(file, StringComparison.Ordinal)
               select TryRead($"{device}/dev"),
        ];
    }

    static string TryRead(string attribute)
    {
        try
        {
            return File.Exists(attribute) ? File.ReadAllText(attribute).TrimEnd('\n') : "";
        }
        catch (IOException)
        {
            return ""; // the device was detached meanwhile
        }
    }
}
