using Gossip.Core.Templates;
using Gossip.Formats.Compose.Lookup;
using Gossip.Formats.Compose.Model;

namespace Gossip.Formats.Compose.Mapping;

/// <summary>Where a bind mount of local files is in the cluster.</summary>
/// <param name="Top">The directory that the claim stands for.</param>
sealed record LocalVolume(LocalFiles Files, string Top);

/// <summary>
/// Decides which bind mounts of local files are data. Data is in a claim, which is filled once. Everything else is a read-only copy that
/// follows each change.
/// </summary>
sealed class LocalMounts
{
    /// <summary>People rarely add :ro to a file that they mount there, and programs do not write it.</summary>
    static readonly string[] ConfigurationPaths =
        ["/etc", "/usr", "/bin", "/sbin", "/lib", "/docker-entrypoint.d", "/docker-entrypoint-initdb.d"];

    static readonly string[] DatabaseExtensions = [".db", ".sqlite", ".sqlite3"];

    readonly Target target;
    readonly IFileSystem disk;
    readonly List<LocalVolume> written;

    /// <param name="all">Each mount, with a service that has it.</param>
    public LocalMounts(Target target, IEnumerable<(Service Service, Mount Mount)> all)
    {
        this.target = target;
        disk = target.Context.Files;
        written = [.. all.Where(each => each.Mount is { IsLocal: true, IsReadOnly: false } && IsData(each.Service, each.Mount))
            .Select(each => VolumeAt(each.Mount)).Distinct()];
    }

    /// <summary>Null for a mount that is a read-only copy.</summary>
    public LocalVolume? Find(Mount mount)
    {
        var (own, facts) = (VolumeAt(mount), disk.Describe(mount.Source));
        if (written.Exists(other => other.Files.Source == mount.Source)) return Versioned(own, facts);
        if (facts is { IsDirectory: false } && !(IsDatabase(mount.Source, facts) && WrittenAround(mount) is not null)) return null;
        if (written.Exists(other => other.Top == own.Top && LocalPath.Overlap(other.Files.Path, own.Files.Path))) return own;
        // What a service generates in the project's directory, such as ./static, another may serve.
        var path = LocalPath.Of(mount);
        return !Fingerprint.HasFiles(disk, mount.Source) && written.Find(other => other.Top == path.Base) is { } whole
            ? whole with { Files = own.Files with { Claim = whole.Files.Claim, Path = $"{whole.Files.Path}/{path.Rest}" } }
            : null;
    }

    /// <summary>The directory that a service writes to, if the mount is inside it.</summary>
    public LocalFiles? WrittenAround(Mount mount)
    {
        var own = VolumeAt(mount);
        return written.Find(other => other.Top == own.Top && LocalPath.IsBelow(own.Files.Path, other.Files.Path))?.Files;
    }

    /// <summary>See <see cref="ProjectNeeds.ReadOnlyMounts"/>.</summary>
    public IEnumerable<LocalFiles> ReadOnly(IEnumerable<Mount> mounts) =>
        from mount in mounts
        where mount is { IsLocal: true, IsReadOnly: true } && WrittenAround(mount) is null && Find(mount) is null
        select VolumeAt(mount).Files;

    /// <summary>Of all the mounts of one claim, those that no other contains. Only they are copied.</summary>
    public static IEnumerable<LocalFiles> Outermost(IReadOnlyCollection<LocalFiles> all) => all.Distinct().Where(files =>
        !all.Any(other => other.Claim == files.Claim && other.Path != files.Path && LocalPath.IsBelow(files.Path, other.Path)));

    /// <summary>The copies that must be in the claim before this part of it is mounted.</summary>
    public IEnumerable<VolumeSeed> SeedsOf(LocalFiles files, string volume) =>
        from copy in target.Context.Facts?.Copies.GetValueOrDefault(files.Claim) ?? []
        where copy.Value.Image.Length > 0 && LocalPath.Overlap(copy.Key, files.Path)
        select new VolumeSeed(volume, copy.Value.Image, copy.Key);

    /// <summary>What changes when an edit of this part of the claim is deployed, so that the pods are replaced.</summary>
    public IEnumerable<string> EditsOf(LocalFiles files) =>
        from copy in target.Context.Facts?.Copies.GetValueOrDefault(files.Claim) ?? []
        where copy.Value is { Image: "", Fingerprint: not Fingerprint.Empty } && LocalPath.Overlap(copy.Key, files.Path)
        select copy.Value.Fingerprint;

    public void Check(Mount mount, LocalVolume volume)
    {
        var (diagnostics, path) = (target.Diagnostics, LocalPath.Of(mount));
        if (path.Rest.Contains('\n', StringComparison.Ordinal)) diagnostics.Error(mount.Entry, "has a line break in its path: rename it");
        if (disk.Describe(mount.Source) is null && Path.GetExtension(Path.GetFileName(mount.Source).TrimStart('.')).Length > 2)
            diagnostics.Warn(mount.Entry, $"names {path}, which does not exist, so it becomes a directory: if it is a file, create it");
        if (path.Rest.Length == 0 && written.Find(other => other.Top != volume.Top && LocalPath.IsBelow(other.Top, path.Base)) is { } inner)
            diagnostics.Warn(
                mount.Entry, $"does not show what services write to {inner.Top}, which is a volume of its own: mount that too");
    }

    LocalVolume VolumeAt(Mount mount)
    {
        var path = LocalPath.Of(mount);
        var label = Target.LabelOf(path.Top);
        // The hash keeps apart ./a_b, ./a-b and ../a-b.
        var name = $"{target.Application.Name}-dir-{label}";
        var claim = path.Top == $"./{label}" && Target.LabelOf(name) == name ? name : Target.UniqueLabelOf(name, path.Top);
        return new LocalVolume(new LocalFiles(mount.Source, path.ToString(), claim, path.InVolume), path.Top);
    }

    /// <summary>
    /// With Docker, editing a settings file replaces what the program wrote to it. Each version gets a path of its own for that. A database
    /// does not: it would be replaced whenever someone had used the local file.
    /// </summary>
    LocalVolume Versioned(LocalVolume volume, FileFacts? facts) =>
        facts is not { IsDirectory: false } || IsDatabase(volume.Files.Source, facts) || written.Exists(other =>
            other != volume && other.Top == volume.Top && LocalPath.IsBelow(volume.Files.Path, other.Files.Path))
            ? volume
            : volume with { Files = volume.Files with { Path = $"{volume.Files.Path}.{Fingerprint.Of(disk, volume.Files.Source)}" } };

    bool IsData(Service service, Mount mount)
    {
        if (disk.Describe(mount.Source) is not { IsDirectory: false } file) return true;
        if (target.Context.Builds is null || service.IsGlobal) return false; // nothing could send it, or no one node has it
        target.Needs.WritableFiles.Add(VolumeAt(mount).Files);
        return IsDatabase(mount.Source, file)
            || !file.IsExecutable && !service.HasReplicas && !ConfigurationPaths.Any(path => LocalPath.IsBelow(mount.Path, path));
    }

    /// <summary>An empty file is there to be written: it only keeps Docker from creating a directory.</summary>
    bool IsDatabase(string path, FileFacts file) => target.Context.Facts?.DataFiles.Contains(path) == true
        || file.Length is 0 or > ComposeLimits.MountBytes || DatabaseExtensions.Contains(Path.GetExtension(path));
}
