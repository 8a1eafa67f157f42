using System.Buffers.Binary;

namespace Gossip.Runtimes.Volumes;

/// <summary>What an ext4 image's superblock says.</summary>
/// <param name="Length">Of the file.</param>
/// <param name="FileSystemBytes">0 if it has no ext4 superblock.</param>
readonly record struct ImageHeader(long Length, long FileSystemBytes, bool HasErrors)
{
    const int Start = 1024, Magic = 0x38, State = 0x3A, BlockShift = 0x18, BlocksLow = 0x4, BlocksHigh = 0x150;
    const int Ext4 = 0xEF53, ErrorsFound = 2;

    /// <summary>ext4 leaves out a last block group that is too small for its own tables.</summary>
    const long MaxUnused = 8 << 20;

    /// <summary>The file has grown, and its file system has not.</summary>
    public bool IsHalfGrown => FileSystemBytes > 0 && FileSystemBytes < Length - MaxUnused;

    /// <summary>The size to compare with a claim's.</summary>
    public long Size => IsHalfGrown ? FileSystemBytes : Length;

    /// <exception cref="IOException">It cannot be read.</exception>
    public static ImageHeader Read(string image)
    {
        using var file = File.OpenHandle(image, share: FileShare.ReadWrite);
        Span<byte> block = stackalloc byte[1024];
        RandomAccess.Read(file, block, Start);
        var length = RandomAccess.GetLength(file);
        if (BinaryPrimitives.ReadUInt16LittleEndian(block[Magic..]) != Ext4) return new ImageHeader(length, 0, HasErrors: true);
        var blocks = Number(block, BlocksHigh) << 32 | Number(block, BlocksLow);
        return new ImageHeader(length, blocks << (10 + (int)Number(block, BlockShift)), (block[State] & ErrorsFound) != 0);
    }

    static long Number(ReadOnlySpan<byte> block, int offset) => BinaryPrimitives.ReadUInt32LittleEndian(block[offset..]);
}
