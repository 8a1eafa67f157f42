using System.Buffers.Binary;

namespace Gossip.Volumes.Storage;

/// <summary>Looks at an ext4 image without mounting it.</summary>
static class ImageMounts
{
    static readonly TimeSpan ToolTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Its loop device lasts until it is unmounted in every mount namespace, and all its writes are in the image.</summary>
    public static bool IsMounted(string image) => DevicesOf(image).Length > 0;

    /// <summary>Null if it is mounted nowhere in this namespace.</summary>
    public static string? FindMount(string image)
    {
        string[] numbers = [.. DevicesOf(image).Select(device => File.ReadAllText($"/sys/block/{Path.GetFileName(device)}/dev").Trim())];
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

    static string[] DevicesOf(string image) => !ClaimImages.Possible ? []
        : VolumeTool.Run("losetup", ["--noheadings", "--output", "NAME", "--associated", image], ToolTimeout)
            .Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
}
