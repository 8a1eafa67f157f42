using System.Runtime.Versioning;
using Gossip.Images.Layers;
using Gossip.Volumes.Storage;
using Microsoft.Win32.SafeHandles;

namespace Gossip.Volumes.Files;

/// <param name="Files">Those written, with links.</param>
/// <param name="Skipped">Devices and pipes; only the first few are named.</param>
/// <param name="Cleared">How many files lost a setuid or setgid bit.</param>
sealed record Extracted(long Files, long Bytes, IReadOnlyList<string> Skipped, long Cleared = 0);

/// <summary>
/// Extracts a tar archive as <c>cp -a</c> would copy it. The archive and the directory may both be hostile, and a pod may change the
/// directory meanwhile, so it works on descriptors and follows no link below the destination.
/// </summary>
[SupportedOSPlatform("linux")]
sealed class ArchiveExtractor
{
    const int MaxSkippedNames = 20;
    const uint SetUserAndGroup = 0b110_000_000_000;

    readonly byte[] buffer = new byte[64 << 10];
    readonly string temporary = $".gossip-cp-{Guid.NewGuid():N}";
    readonly List<(string[] Path, Attributes Attributes)> directories = [];
    readonly List<string> skipped = [];
    readonly OpenDirectory destination;
    readonly TarReader archive;
    readonly (string From, string To)? top;
    readonly bool clearsSetId;
    long files, bytes, cleared;

    ArchiveExtractor(OpenDirectory destination, Stream input, (string, string)? top, bool clearsSetId) =>
        (this.destination, archive, this.top, this.clearsSetId) = (destination, new TarReader(input), top, clearsSetId);

    /// <param name="root">Links on the way to the path are resolved as if this were <c>/</c>.</param>
    /// <param name="path">A directory to copy into, if it is one or ends with a slash. Otherwise the copy's own name.</param>
    /// <param name="top">See <see cref="ArchiveWriter.TopOf"/>.</param>
    /// <param name="clearsSetId">Outside a volume, a pod's setuid program would give its rights to every user of the machine.</param>
    /// <exception cref="IOException">The files before the error stay.</exception>
    public static Extracted Extract(Stream input, string top, string root, string path, bool clearsSetId = false)
    {
        using var inside = OpenFile.At(root);
        using var existing = inside.Find("/" + path);
        var parts = path.Split('/', StringSplitOptions.RemoveEmptyEntries);
        var isInto = existing is { Type: FileType.Directory } || top == OpenDirectory.Self || path.EndsWith('/') || parts[^1] == ".";
        using var destination = CreateDirectories(inside, isInto ? parts : parts[..^1]);
        (string, string)? names = top == OpenDirectory.Self ? null : (FileTrees.NameOf(top), FileTrees.NameOf(isInto ? top : parts[^1]));
        try
        {
            return new ArchiveExtractor(destination, input, names, clearsSetId).ExtractAll(ownsDestination: existing is null);
        }
        catch (InvalidDataException bad)
        {
            throw new VolumeException(bad.Message);
        }
    }

    static OpenDirectory CreateDirectories(OpenFile root, string[] parts)
    {
        using var found = root.Find("/" + string.Join('/', parts));
        if (found is { Type: FileType.Directory }) return OpenDirectory.At(found.Path);
        using var parent = CreateDirectories(root, parts[..^1]);
        return Enter(parent, FileTrees.NameOf(parts[^1]));
    }

    /// <summary>A missing directory gets its parent's owner and mode, so that whoever could write there still can.</summary>
    static OpenDirectory Enter(OpenDirectory parent, string name)
    {
        if (parent.Status(name) is { } status)
            return status.IsDirectory ? parent.Open(name)
                : throw new VolumeException($"{TarEntry.Show(name)} is a {(status.IsSymlink ? "link" : "file")}, not a directory");
        parent.CreateDirectory(name);
        var (created, above) = (parent.Open(name), parent.Status(OpenDirectory.Self)!.Value);
        if (Environment.IsPrivilegedProcess) created.SetOwner(OpenDirectory.Self, above.User, above.Group);
        created.SetMode(OpenDirectory.Self, above.Permissions | FileTrees.OwnerAll);
        return created;
    }

    Extracted ExtractAll(bool ownsDestination)
    {
        while (archive.Next() is { } entry)
            try
            {
                var path = PathOf(entry.Name);
                if (entry.Kind == TarKind.Directory)
                {
                    Walk(path).Dispose();
                    if (path.Length > 0 || ownsDestination) directories.Add((path, entry.Attributes));
                }
                else if (entry.Kind is TarKind.File or TarKind.Symlink or TarKind.HardLink) Replace(entry, path);
                else if (skipped.Count < MaxSkippedNames) skipped.Add(TarEntry.Show(entry.Name));
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
            {
                throw FileTrees.Error(entry.Name, error);
            }
        // Last, and the deepest first: a directory may be read-only, and writing in it changes its time.
        foreach (var (path, attributes) in directories.OrderByDescending(directory => directory.Path.Length))
        {
            using var directory = Walk(path);
            SetOwner(directory, OpenDirectory.Self, attributes);
            directory.SetMode(OpenDirectory.Self, attributes.Mode);
            directory.SetTime(OpenDirectory.Self, attributes.Modified);
        }
        destination.SyncFileSystem();
        return new Extracted(files, bytes, skipped, cleared);
    }

    string[] PathOf(string name)
    {
        string[] path = [.. name.Split('/').Where(part => part is not ("" or "."))];
        if (path.Length > FileTrees.MaxDepth) throw new IOException($"it is over {FileTrees.MaxDepth} directories deep");
        if (path.Contains("..") || top is { } expected && path.FirstOrDefault() != expected.From)
            throw new IOException("it leads out of the destination");
        if (top is { } renamed) path[0] = renamed.To;
        return path;
    }

    OpenDirectory Walk(ReadOnlySpan<string> path)
    {
        var directory = destination.Open(OpenDirectory.Self);
        foreach (var name in path)
        {
            using var parent = directory;
            directory = Enter(parent, name);
        }
        return directory;
    }

    /// <summary>Under another name first, so that an interrupted copy leaves the old file.</summary>
    void Replace(TarEntry entry, string[] path)
    {
        if (path.Length == 0) throw new IOException("it has no name");
        using var directory = Walk(path.AsSpan(..^1));
        var old = directory.Status(path[^1]);
        if (old is { Type: not (FileStatus.Regular or FileStatus.Symlink) } other)
            throw new IOException($"its target is a {(other.IsDirectory ? "directory" : "device, pipe or socket")}, and is not replaced");
        try
        {
            if (entry.Kind == TarKind.HardLink)
            {
                Link(directory, PathOf(entry.LinkTarget));
                if (old is not null) directory.SyncFileSystem();
            }
            else
            {
                using var file = entry.Kind == TarKind.File ? directory.CreateFile(temporary) : null;
                if (file is null) directory.CreateSymlink(temporary, entry.LinkTarget);
                else WriteData(entry, file);
                var keptBits = SetOwner(directory, temporary, entry.Attributes) && !clearsSetId ? ~0u : ~SetUserAndGroup;
                if (file is not null && (entry.Attributes.Mode & ~keptBits) != 0) cleared++;
                if (file is not null) File.SetUnixFileMode(file, (UnixFileMode)(entry.Attributes.Mode & keptBits));
                directory.SetTime(temporary, entry.Attributes.Modified);
                // Or a power cut could leave neither the old content nor the new. Other files wait for the one sync at the end.
                if (file is not null && old is not null) RandomAccess.FlushToDisk(file);
            }
            directory.Rename(temporary, path[^1]);
            files++;
        }
        finally
        {
            if (directory.Status(temporary) is { IsDirectory: false }) directory.Remove(temporary);
        }
    }

    void Link(OpenDirectory directory, string[] target)
    {
        if (target.Length == 0) throw new IOException("its link has no target");
        using var from = Walk(target.AsSpan(..^1));
        directory.CreateHardLink(temporary, from, target[^1]);
    }

    void WriteData(TarEntry entry, SafeFileHandle file)
    {
        RandomAccess.SetLength(file, entry.Size);
        foreach (var extent in entry.Extents)
            for (var done = 0L; done < extent.Length; done += buffer.Length)
            {
                var part = buffer.AsSpan(0, (int)Math.Min(buffer.Length, extent.Length - done));
                archive.Read(part);
                if (part.ContainsAnyExcept((byte)0)) RandomAccess.Write(file, part, extent.Offset + done);
            }
        bytes += entry.Size;
    }

    /// <returns>Whether it has the archive's owner now. Only root can give files away.</returns>
    static bool SetOwner(OpenDirectory directory, string name, Attributes attributes)
    {
        if (!Environment.IsPrivilegedProcess) return (attributes.User, attributes.Group) == (FileCalls.User(), FileCalls.Group());
        directory.SetOwner(name, attributes.User, attributes.Group);
        return true;
    }
}
