using System.Collections.Concurrent;

namespace Gossip.Runtimes.Volumes;

/// <summary>Checks and grows an ext4 image that is not mounted. Either can be interrupted at any point, and is then done again.</summary>
static class ImageRepair
{
    /// <summary>Bits of e2fsck's exit code.</summary>
    const int Corrected = 1 | 2, Uncorrected = 4;

    /// <summary>Killing a tool halfway would only make more work, so this is far more than the largest image needs.</summary>
    static readonly TimeSpan Timeout = TimeSpan.FromHours(24);

    /// <summary>Images that need a person, as they were when e2fsck gave up. Checking them again is futile until they change.</summary>
    static readonly ConcurrentDictionary<string, (DateTime Changed, string Why)> Failed = new(StringComparer.Ordinal);

    /// <param name="bytes">Whole MiB. It never shrinks.</param>
    /// <param name="checks">Check it even if it is not marked as having errors.</param>
    /// <exception cref="IOException">It has errors that e2fsck does not repair unasked, or a tool failed.</exception>
    public static void Prepare(string image, long bytes, bool checks = false)
    {
        if (IsInUse(image)) throw new IOException($"its file system is being checked or grown: waiting for the tool that has {image} open");
        var header = ImageHeader.Read(image);
        var grows = header.Size < bytes;

        // The check before it grew found nothing, so all that is wrong in a half-grown one is what resize2fs left half done.
        if (checks || grows || header.HasErrors) Check(image, () => Run(image, header.IsHalfGrown ? "-y" : "-p"));
        if (!grows) return;

        // resize2fs would cut off a file that is longer.
        ProgramRunner.Run("resize2fs", [image, FormattableString.Invariant($"{Math.Max(bytes, header.Length) >> 20}M")], Timeout);
    }

    internal static void Check(string image, Func<ProgramResult> e2fsck)
    {
        if (Failed.TryGetValue(image, out var last) && last.Changed == File.GetLastWriteTimeUtc(image)) throw new IOException(last.Why);

        var result = e2fsck();
        var failure = result.ExitCode & ~Corrected;
        if (failure == 0) return;
        var found = $"{result.Output}\n{result.Errors}".Replace($"{image}: ", "", StringComparison.Ordinal)
            .Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .LastOrDefault(line => !line.StartsWith("UNEXPECTED", StringComparison.Ordinal) && !line.StartsWith('('));

        // A signal or a lack of memory says nothing about the image.
        if (failure != Uncorrected)
            throw new IOException(FormattableString.Invariant($"e2fsck did not finish checking its file system (code {result.ExitCode}")
                + $"{(found is null ? "" : $": {found.TrimEnd('.')}")}). If that recurs, check its node's memory and disk, "
                + $"and run this there while no pod uses the volume: e2fsck -f {image}");
        var why = $"its file system has errors that e2fsck does not repair unasked ({found?.TrimEnd('.')}). Delete the claim and "
            + $"restore a backup, or run this on its node, which may move or remove damaged files: e2fsck -fy {image}";
        Failed[image] = (File.GetLastWriteTimeUtc(image), why);
        throw new IOException(why);
    }

    static ProgramResult Run(string image, string mode)
    {
        var program = InstalledPrograms.Find("e2fsck") ?? throw new IOException("e2fsck is not installed: install e2fsprogs");
        return ProgramRunner.RunAsync(new(program, ["-f", mode, image]), Timeout).GetAwaiter().GetResult();
    }

    /// <summary>By an operator, or by a node that was killed meanwhile. Neither e2fsck nor resize2fs locks a file.</summary>
    static bool IsInUse(string image)
    {
        var path = VolumeCalls.RealPath(image);
        return Directory.EnumerateDirectories("/proc").Any(process =>
        {
            try
            {
                return char.IsAsciiDigit(Path.GetFileName(process)[0])
                    && File.ReadAllText($"{process}/comm").TrimEnd() is "e2fsck" or "fsck.ext4" or "resize2fs" or "debugfs"
                    && new DirectoryInfo($"{process}/fd").EnumerateFileSystemInfos().Any(file => file.LinkTarget == path);
            }
            catch (Exception ended) when (ended is IOException or UnauthorizedAccessException)
            {
                return false;
            }
        });
    }
}
