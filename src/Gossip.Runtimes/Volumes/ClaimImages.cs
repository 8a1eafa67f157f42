using System.Collections.Concurrent;

namespace Gossip.Runtimes.Volumes;

/// <summary>
/// Holds a claim to its size: its files are an ext4 file system in a sparse file. Each pod mounts it below its own folder. mount(8) takes
/// one loop device for one file, so pods that share a claim share one file system, and the device goes with the last of them.
/// </summary>
static class ClaimImages
{
    /// <summary>ext4 needs so much for its journal and tables.</summary>
    const long Least = 12 << 20;

    /// <summary>
    /// Distributions turn on features that older kernels and tools reject, so all are named. With meta_bg, growing moves no block.
    /// </summary>
    static readonly string[] Format =
    [
        "-I", "256", "-m", "0", "-E", "lazy_journal_init=1", "-O",
        "none,has_journal,ext_attr,dir_index,filetype,extent,64bit,flex_bg,meta_bg,sparse_super,large_file,huge_file,dir_nlink,"
        + "extra_isize,metadata_csum",
    ];

    static readonly TimeSpan Patience = TimeSpan.FromMinutes(10);

    /// <summary>Two mounts of an image at once could each take a device, and destroy the file system between them.</summary>
    static readonly ConcurrentDictionary<string, Lock> Gates = new(StringComparer.Ordinal);

    public static bool Possible { get; } =
        MemoryMounts.Possible && File.Exists("/dev/loop-control") && InstalledPrograms.Find("mkfs.ext4") is not null;

    /// <summary>A file's name has at most 255 bytes, which a retained claim's name with both endings may exceed.</summary>
    public static bool Fits(string image) => Path.GetFileName(image + ".new").Length <= 255;

    /// <summary>The size of the image for a claim: whole MiB.</summary>
    public static long BytesFor(long size) => (size + 0xF_FFFF) & ~0xF_FFFFL;

    /// <summary>Makes the image if it is not there, repairs it if it has errors, grows it if it is smaller, and mounts it.</summary>
    /// <exception cref="IOException">A tool failed.</exception>
    public static void Mount(string image, Bytes size, string folder)
    {
        var bytes = BytesFor(size.Value);
        lock (Gates.GetOrAdd(VolumeCalls.RealPath(image), _ => new Lock()))
        {
            if (!File.Exists(image)) Make(image, size.Value, ImageLayout.Standard);
            else if (NeedsWork(image, bytes) && !IsMounted(image)) ImageRepair.Prepare(image, bytes);
            ProgramRunner.Run("mount", ["-t", "ext4", "-o", "loop,nosuid,nodev,discard", "--", image, folder], Patience);
        }
    }

    /// <summary>Under another name first: what a crash leaves half made is not taken for an image.</summary>
    public static void Make(string image, long size, ImageLayout layout)
    {
        var bytes = Math.Max(Least, BytesFor(size));
        var fresh = image + ".new";
        OwnerOnly.CreateFolder(Path.GetDirectoryName(image)!);
        using (var file = OwnerOnly.Open(fresh, FileMode.Create, FileAccess.Write, FileShare.None)) file.SetLength(bytes);
        var journal = FormattableString.Invariant($"size={Math.Clamp(bytes >> 26, 4, 128)}"); // in MiB: 1/64 of the image
        ProgramRunner.Run("mkfs.ext4", ["-q", .. Format, .. layout.Options, "-J", journal, fresh], Patience);
        File.Move(fresh, image);
        VolumeCalls.SyncDirectory(Path.GetDirectoryName(image)!);
    }

    static bool NeedsWork(string image, long bytes) => ImageHeader.Read(image) is var header && (header.HasErrors || header.Size < bytes);

    /// <summary>While another pod has it mounted it stays as it is, until a later start.</summary>
    static bool IsMounted(string image) => ProgramRunner.Run("losetup", ["--associated", image], Patience).Length > 0;
}
