using System.Globalization;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Runtimes.Pods;

namespace Gossip.Runtimes.Volumes;

/// <summary>The paths that an image declares as volumes, in a pod that keeps them when its containers restart.</summary>
static class ImageVolumes
{
    /// <summary>Creates the directory at the first start.</summary>
    /// <exception cref="VolumeError">The data must outlast the pod.</exception>
    public static string DirectoryOf(PodFolder folder, PodTemplate pod, ContainerSpec container, string path)
    {
        if (UnreadImage.NeedsClaim(pod, container, path))
            throw new VolumeError(
                $"VOLUME {path} would lose its data, as apply could not read the image: apply again, or list the path in volumes or tmpfs");
        var name = string.Create(CultureInfo.InvariantCulture, $"volume-{StableHash.Of(path):x16}");
        var directory = Path.Combine(folder.ContainerPath(container.Name), name);
        if (!Directory.Exists(directory)) VolumeCalls.MakeFolder(directory, PodVolumes.ReadableFolder);
        return directory;
    }

    /// <summary>The innermost of the container's mounts that has the path; null if none does.</summary>
    public static VolumeMount? MountAround(ContainerSpec container, string path) => container.Mounts
        .Where(mount => HiddenPaths.Below(path, mount.Path) is not null).OrderBy(mount => mount.Path.Length).Cast<VolumeMount?>()
        .LastOrDefault();
}
