using Gossip.Core.Primitives;

namespace Gossip.Runtimes.Volumes;

/// <summary>
/// Holds a claim to its size: its files are an ext4 file system in a sparse file. Each pod mounts it below its own folder. mount(8) takes
/// one loop device for one file, so pods that share a claim share one file system, and the device goes with the last of them.
/// </summary>
static class ClaimImages
{
    /// <summary>ext4 needs so much for its journal and tables.</summary>
    const long Least = 8 << 20;

    static readonly TimeSpan Patience = TimeSpan.FromMinutes(10);

    /// <summary>Two mounts at once could each take a device, and destroy the file system between them.</summary>
    static readonly Lock Gate = new();

    public static bool Possible { get; } =
        MemoryMounts.Possible && File.Exists("/dev/loop-control") && ProgramRunner.Find("mkfs.ext4") is not null;

    /// <summary>A file's name has at most 255 bytes, which a retained claim's name with both endings may exceed.</summary>
    public static bool Fits(string image) => Path.GetFileName(image + ".new").Length <= 255;

    /// <summary>Makes the image if it is not there, grows it if it is smaller, and mounts it.</summary>
    /// <exception cref="IOException">A tool failed.</exception>
    public static void Mount(string image, Bytes size, string folder)
    {
        var bytes = (Math.Max(Least, size.Value) + 0xF_FFFF) & ~0xF_FFFFL; // whole MiB
        lock (Gate)
        {
            if (!File.Exists(image)) Make(image, bytes);
            else if (new FileInfo(image).Length < bytes) Grow(image, bytes);
            ProgramRunner.Run("mount", ["-t", "ext4", "-o", "loop,nosuid,nodev,discard", "--", image, folder], Patience);
        }
    }

    /// <summary>Under another name first: what a crash leaves half made is not taken for an image.</summary>
    static void Make(string image, long bytes)
    {
        var fresh = image + ".new";
        OwnerOnly.CreateFolder(Path.GetDirectoryName(image)!);
        using (var file = OwnerOnly.Open(fresh, FileMode.Create, FileAccess.Write, FileShare.None)) file.SetLength(bytes);
        ProgramRunner.Run("mkfs.ext4", ["-q", "-m", "0", "-E", "lazy_journal_init=1", fresh], Patience);
        File.Move(fresh, image);
        ProgramRunner.Run("sync", [Path.GetDirectoryName(image)!], Patience);
    }

    /// <summary>While another pod has it mounted it stays as it is, until a later start.</summary>
    static void Grow(string image, long bytes)
    {
        if (ProgramRunner.Run("losetup", ["--associated", image], Patience).Length > 0) return;
        ProgramRunner.Run("e2fsck", ["-f", "-p", image], Patience, worstCode: 1); // 1: it mended something
        ProgramRunner.Run("resize2fs", [image, FormattableString.Invariant($"{bytes >> 20}M")], Patience);
    }
}
