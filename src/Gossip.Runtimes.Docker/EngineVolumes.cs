using Docker.DotNet.Models;
using Gossip.Core.Templates;
using Gossip.Runtimes.Volumes;
using ContainerSpec = Gossip.Core.Templates.ContainerSpec;

namespace Gossip.Runtimes.Docker;

/// <summary>
/// Covers the paths that an image declares as volumes. The engine would make volumes of its own there, also below a mount of the
/// manifest, and remove them with the container at its first restart.
/// </summary>
static class EngineVolumes
{
    /// <returns>For each path, the directory to mount. That is the pod's own, or else a part of the volume around the path.</returns>
    /// <exception cref="VolumeError">A mount has no source.</exception>
    public static IEnumerable<(string Path, string Source, bool IsOwn, bool IsReadOnly)> Of(
        DockerPod pod, ContainerSpec container, ImageInspectResponse image)
    {
        if (!ContainerAnnotations.KeepsImageVolumes(pod.Launch.Template.Annotations)) yield break;
        var paths = (image.Config?.Volumes?.Keys ?? []).Select(path => Path.TrimEndingDirectorySeparator(Path.GetFullPath(path, "/")));
        foreach (var (index, path) in paths.Distinct().Where(path => path != "/").Order(StringComparer.Ordinal).Index())
        {
            if (ImageVolumes.MountAround(container, path) is not { } mount)
                yield return (path, ImageVolumes.DirectoryOf(pod.Folder, pod.Launch.Template, container, path), true, false);
            else if (mount.Path != path && pod.Launch.Template.Volumes.Any(one => one.Name == mount.Volume && one is not FilesVolume))
            {
                var part = mount with { SubPath = Path.Combine(mount.SubPath, Path.GetRelativePath(mount.Path, path)) };
                var source = pod.Volumes.PinnedSource(part, pod.Volumes.PinPath(container, container.Mounts.Length + index));
                yield return (path, source, false, pod.Volumes.IsReadOnly(mount));
            }
        }
    }
}
