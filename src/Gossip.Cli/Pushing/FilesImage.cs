using System.Formats.Tar;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Templates;
using Gossip.Formats.Compose.Lookup;
using Gossip.Images.Formats;

namespace Gossip.Cli.Pushing;

/// <summary>Packs a local directory or file as an image of one layer, from which a node fills a volume.</summary>
static class FilesImage
{
    const UnixFileMode Readable = (UnixFileMode)0b110_100_100, Executable = (UnixFileMode)0b111_101_101;
    const UnixFileMode WritableByAll = (UnixFileMode)0b111_111_111;

    /// <summary>The parts of the image are in the scratch file, so it must stay open until they are sent.</summary>
    /// <exception cref="IOException">A file cannot be read, or the scratch file's disk is full.</exception>
    public static LocalImage Pack(LocalFiles files, FileStream scratch, CancellationToken cancel)
    {
        FileSystemInfo source = Directory.Exists(files.Source) ? new DirectoryInfo(files.Source) : new FileInfo(files.Source);
        using (var tar = new TarWriter(scratch, TarEntryFormat.Gnu, leaveOpen: true))
            Add(tar, source.ResolveLinkTarget(returnFinalTarget: true) ?? source, VolumeSeed.Root, files.IsReadOnly, cancel);
        scratch.Flush();
        var layer = new FilePart(scratch.SafeFileHandle, 0, scratch.Length);
        var layerDigest = layer.Hash(cancel);
        // Without a platform, every node can take it.
        var rootfs = new JsonObject { ["type"] = "layers", ["diff_ids"] = new JsonArray(layerDigest.ToString()) };
        var settings = Encoding.UTF8.GetBytes(new JsonObject { ["config"] = new JsonObject(), ["rootfs"] = rootfs }.ToJsonString());
        scratch.Write(settings);
        scratch.Flush();
        var config = new FilePart(scratch.SafeFileHandle, layer.Length, settings.Length);
        var configDigest = config.Hash(cancel);
        var manifest = new JsonObject
        {
            ["schemaVersion"] = 2,
            ["mediaType"] = MediaTypes.OciManifest,
            ["config"] = Describe(MediaTypes.OciConfig, configDigest, config),
            ["layers"] = new JsonArray(Describe(MediaTypes.OciLayer, layerDigest, layer)),
        };
        return new LocalImage(
            [], [Manifest.Parse(Encoding.UTF8.GetBytes(manifest.ToJsonString()))],
            new Dictionary<Digest, FilePart> { [configDigest] = config, [layerDigest] = layer });
    }

    static JsonObject Describe(string mediaType, Digest digest, FilePart part) =>
        new() { ["mediaType"] = mediaType, ["digest"] = digest.ToString(), ["size"] = part.Length };

    static void Add(TarWriter tar, FileSystemInfo file, string name, bool isReadOnly, CancellationToken cancel)
    {
        cancel.ThrowIfCancellationRequested();
        if (!isReadOnly && OperatingSystem.IsLinux()) AddAsItIs(tar, file, name);
        else AddWithoutOwner(tar, file, name, isReadOnly);
        if (file is not DirectoryInfo { LinkTarget: null } directory) return;
        // By default, hidden files and those that cannot be read would be left out without a word.
        var all = new EnumerationOptions { AttributesToSkip = 0, IgnoreInaccessible = false };
        foreach (var child in directory.EnumerateFileSystemInfos("*", all).OrderBy(child => child.Name, StringComparer.Ordinal))
            Add(tar, child, $"{name}/{child.Name}", isReadOnly, cancel);
    }

    /// <summary>A database needs its owner and modes.</summary>
    static void AddAsItIs(TarWriter tar, FileSystemInfo file, string name)
    {
        try
        {
            tar.WriteEntry(file.FullName, name);
        }
        catch (IOException) when (file is FileInfo { Exists: true, Length: 0, LinkTarget: null } && IsSocket(file))
        {
            // A tar cannot hold a socket, and its server creates it again.
        }
    }

    /// <summary>.NET does not show a file's type. Of the files without content, only a socket cannot be opened by its owner.</summary>
    static bool IsSocket(FileSystemInfo file)
    {
        const int NoSuchDevice = 6; // ENXIO
        try
        {
            File.OpenHandle(file.FullName).Dispose();
            return false;
        }
        catch (IOException failed)
        {
            return failed.HResult == NoSuchDevice;
        }
    }

    /// <summary>
    /// A read-only copy must have one digest in every checkout. And the owners of macOS and Windows mean nothing to a container, so Docker
    /// Desktop lets any user write there.
    /// </summary>
    static void AddWithoutOwner(TarWriter tar, FileSystemInfo file, string name, bool isReadOnly)
    {
        var type = file.LinkTarget is not null ? TarEntryType.SymbolicLink
            : file is DirectoryInfo ? TarEntryType.Directory
            : TarEntryType.RegularFile;
        var runs = file is DirectoryInfo || OperatingSystem.IsWindows() || file.UnixFileMode.HasFlag(UnixFileMode.UserExecute);
        var entry = new GnuTarEntry(type, name)
        {
            Mode = !isReadOnly ? WritableByAll : runs ? Executable : Readable,
            ModificationTime = isReadOnly ? DateTimeOffset.UnixEpoch : file.LastWriteTimeUtc,
        };
        if (file.LinkTarget is { } target) entry.LinkName = OperatingSystem.IsWindows() ? target.Replace('\\', '/') : target;
        // Pipes and devices have no length, and reading one might never end.
        using var content = type == TarEntryType.RegularFile && file is FileInfo { Length: > 0 } ? File.OpenRead(file.FullName) : null;
        if (content is not null) entry.DataStream = content;
        tar.WriteEntry(entry);
    }
}
