using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Gossip.Core.Tables.Claims;

namespace Gossip.Volumes.Storage;

/// <summary>Measures the file systems of this node's volumes. It reads no block of a mounted one, which may be stalled.</summary>
static partial class UsageMeter
{
    const int SuperblockStart = 1024, SuperblockLength = 1024;

    // Offsets in the superblock: Documentation/filesystems/ext4/super.rst in Linux.
    const int Inodes = 0x0, Blocks = 0x4, FreeBlocks = 0xC, FreeInodes = 0x10, BlockShift = 0x18, BlocksPerGroup = 0x20, Magic = 0x38;
    const int Overhead = 0x248;
    const ushort Ext4Magic = 0xEF53;

    /// <summary>Null for a plain directory, for a replicated volume that is not mounted, and after an error.</summary>
    public static VolumeUsage? Measure(VolumeStore store, LocalVolume volume)
    {
        try
        {
            var image = store.ImageOf(volume);
            if (!OperatingSystem.IsLinux() || !Environment.Is64BitProcess || !File.Exists(image)) return null;
            var mount = volume.IsReplicated ? store.LinkOf(volume) : ImageMounts.FindMount(image);
            return Measure(image, mount);
        }
        catch (Exception unknown) when (unknown is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <param name="mount">Null if it is not mounted. Only then are the superblock's counts current.</param>
    public static VolumeUsage? Measure(string image, string? mount)
    {
        var superblock = new byte[SuperblockLength];
        long length;
        using (var file = FileCalls.Open(image))
        {
            RandomAccess.Read(file, superblock, SuperblockStart);
            length = RandomAccess.GetLength(file);
        }
        if (BinaryPrimitives.ReadUInt16LittleEndian(superblock.AsSpan(Magic)) != Ext4Magic || At(BlocksPerGroup) == 0) return null;
        var block = 1024L << (int)At(BlockShift);
        var header = ImageHeader.Read(image);
        if (mount is null)
            return new VolumeUsage(
                header.Size, Math.Max(0, At(Blocks) - At(FreeBlocks) - At(Overhead)) * block, At(FreeBlocks) * block,
                Percent(At(Inodes), At(FreeInodes)))
            { HasErrors = header.HasErrors };

        // A volume that was unmounted meanwhile shows the node's own disk.
        return statvfs(mount, out var counts) != 0 || counts.Blocks * counts.FragmentSize > length ? null : new VolumeUsage(
            header.Size, (counts.Blocks - counts.FreeBlocks) * counts.FragmentSize, counts.AvailableBlocks * counts.FragmentSize,
            Percent(counts.Inodes, counts.FreeInodes))
        { HasErrors = header.HasErrors };

        long At(int offset) => BinaryPrimitives.ReadUInt32LittleEndian(superblock.AsSpan(offset));
    }

    static int Percent(long all, long free) => all <= 0 ? 0 : (int)Math.Clamp(100 * (all - free) / all, 0, 100);

    /// <summary>The start of <c>struct statvfs</c> on 64-bit Linux, with room for the rest.</summary>
    [StructLayout(LayoutKind.Sequential, Size = 256)]
    readonly struct Counts
    {
        public readonly long BlockSize, FragmentSize, Blocks, FreeBlocks, AvailableBlocks, Inodes, FreeInodes;
    }

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int statvfs(string path, out Counts counts);
}
