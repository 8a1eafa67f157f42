using System.Globalization;

namespace Gossip.Runtimes.Volumes;

/// <summary>What decides how many files, and how many bytes, an ext4 image of a given size holds. Growing keeps it.</summary>
sealed record ImageLayout(int BlockBytes, int BytesPerInode)
{
    /// <summary>For every size, so that a volume that has grown fits in a new one of its size.</summary>
    public static readonly ImageLayout Standard = new(4096, 8192);

    /// <summary>Release 0.3 used the first below 512 MiB, where it holds more files. The second holds a few more bytes.</summary>
    public static readonly ImageLayout[] Earlier = [new(1024, 4096), new(4096, 16384)];

    public string[] Options =>
        ["-b", BlockBytes.ToString(CultureInfo.InvariantCulture), "-i", BytesPerInode.ToString(CultureInfo.InvariantCulture)];
}
