using System.Collections.Immutable;
using System.Globalization;
using Gossip.Core.Ports;
using Gossip.Core.Templates;

namespace Gossip.Runtimes.Volumes;

/// <param name="Group">Who may read the files as well; null for nobody but their owner and whom the mode lets.</param>
/// <param name="Private">The files that others may not read.</param>
/// <param name="User">Who owns those; null for the node's user.</param>
sealed record FileOwners(long? Group, int DirectoryMode, ImmutableArray<string> Private, long? User)
{
    /// <summary>Who owns the other files; null for the node's user.</summary>
    public VolumeOwner? OfFiles { get; init; }
}

/// <summary>
/// Puts a volume's files in place all at once, as Kubernetes does: they are written into a folder of their own, and
/// <c>..data</c>, a link to the current folder, is turned to it in one step. What a container sees under the plain names are
/// links through <c>..data</c>, so that it never finds half of an update, and sees it without a restart.
/// </summary>
static class FileTree
{
    const string Current = "..data";
    const string Mounted = ".mounted";
    const string Next = "..data_next";

    public static void Write(string volume, ImmutableArray<VolumeFile> files, FileOwners owners)
    {
        var current = Path.Combine(volume, Current);
        var old = new FileInfo(current).LinkTarget;
        var number = old is { Length: > 2 } && long.TryParse(old.AsSpan(2), NumberStyles.None, CultureInfo.InvariantCulture, out var last)
            ? last + 1
            : 1;
        var version = FormattableString.Invariant($"..{number}");
        var folder = Path.Combine(volume, version);
        if (Directory.Exists(folder)) Directory.Delete(folder, recursive: true); // from a write that was cut short
        NewFolder(folder, owners);
        foreach (var file in files) WriteFile(folder, file, owners);

        // New names are linked before the swap and old ones unlinked after it. A dangling link reads as a missing file,
        // so for a reader the set of files changes in the same step as their content.
        var names = files.Select(file => file.Path.Split('/')[0]).ToHashSet(StringComparer.Ordinal);
        LinkNames(volume, names);
        var next = Path.Combine(volume, Next);
        File.Delete(next);
        File.CreateSymbolicLink(next, version);
        VolumeCalls.Replace(next, current);

        UnlinkOtherNames(volume, names);
        if (old is not null && !File.Exists(Path.Combine(volume, old + Mounted)))
            Directory.Delete(Path.Combine(volume, old), recursive: true);
    }

    /// <summary>Keeps the current files through updates. A container that mounts one of their directories would find it empty.</summary>
    public static void KeepCurrent(string volume) =>
        File.WriteAllBytes(Path.Combine(volume, new FileInfo(Path.Combine(volume, Current)).LinkTarget + Mounted), []);

    static void WriteFile(string folder, VolumeFile file, FileOwners owners)
    {
        var parts = file.Path.Split('/');
        if (file.Path.Contains('\0') || parts.Any(part => part is "" or "." or ".."))
            throw new VolumeError($"'{file.Path}' is not a path below the volume");
        foreach (var part in parts[..^1])
        {
            folder = Path.Combine(folder, part);
            if (!Directory.Exists(folder)) NewFolder(folder, owners);
        }
        var path = Path.Combine(folder, parts[^1]);
        File.WriteAllBytes(path, file.Content.Span);
        var isPrivate = owners.Private.Contains(file.Path);
        var mode = isPrivate ? 0b110_000_000 : file.Mode; // 600
        if (owners.OfFiles is { } owner) VolumeCalls.ChangeOwner(path, owner.User, owner.Group);
        if (isPrivate && owners.User is { } user) VolumeCalls.ChangeUser(path, user);
        if (owners.Group is { } reader) VolumeCalls.ChangeGroup(path, reader);
        VolumeCalls.Chmod(path, owners.Group is null ? mode : mode | 0b100_100_000); // ug+r
    }

    static void NewFolder(string folder, FileOwners owners)
    {
        Directory.CreateDirectory(folder);
        if (owners.Group is { } reader) VolumeCalls.ChangeGroup(folder, reader);
        VolumeCalls.Chmod(folder, owners.DirectoryMode);
    }

    static void LinkNames(string volume, HashSet<string> names)
    {
        foreach (var name in names)
        {
            var link = Path.Combine(volume, name);
            if (new FileInfo(link).LinkTarget is null) File.CreateSymbolicLink(link, $"{Current}/{name}");
        }
    }

    static void UnlinkOtherNames(string volume, HashSet<string> names)
    {
        foreach (var link in Directory.EnumerateFileSystemEntries(volume))
            if (Path.GetFileName(link) is var name && !name.StartsWith("..", StringComparison.Ordinal) && !names.Contains(name))
                File.Delete(link);
    }
}
