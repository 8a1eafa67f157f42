namespace Gossip.Core.Templates;

/// <summary>
/// Files whose text is in the pod's annotations. One downward API volume holds them, and each is mounted by itself. Only a runtime knows
/// the working directory of an image or a process, so a relative path is written below <see cref="WorkingDirectory"/>.
/// </summary>
static class InlineFiles
{
    public const string Volume = "gossip-inline-files";

    /// <summary>Followed by the file's number.</summary>
    public const string AnnotationPrefix = "file.gossip.dev/";

    public const string WorkingDirectory = "/.working-directory/";

    /// <summary>The container with its relative files below that directory.</summary>
    public static ContainerSpec InDirectory(ContainerSpec container, string directory)
    {
        if (!container.Mounts.Any(IsRelative)) return container;
        var parent = directory.Trim('/') is { Length: > 0 } inner ? $"/{inner}/" : "/";
        var mounts = container.Mounts.Select(mount => IsRelative(mount) ? mount with { Path = parent + PathOf(mount) } : mount);
        return container with { Mounts = [.. mounts] };
    }

    public static bool IsRelative(VolumeMount mount) =>
        mount.Volume == Volume && mount.Path.StartsWith(WorkingDirectory, StringComparison.Ordinal);

    /// <summary>As the user wrote it.</summary>
    public static string PathOf(VolumeMount mount) => IsRelative(mount) ? mount.Path[WorkingDirectory.Length..] : mount.Path;
}
