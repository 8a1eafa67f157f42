using Gossip.Core.Templates;
using Gossip.Runtimes.Volumes;

namespace Gossip.Runtimes.Devices;

/// <summary>A device of the machine, or a directory of them, that a container may open.</summary>
/// <param name="Access">Some of the letters <c>rwm</c>.</param>
readonly record struct HostDevice(string Source, string Target, string Access);

/// <summary>
/// The mounts that <see cref="ContainerAnnotations.DevicesKey"/> turns into devices. They are hostPath volumes in the manifest, so the
/// pod security levels that forbid those forbid these.
/// </summary>
static class HostDevices
{
    public static bool IsDevice(PodTemplate template, string volume) =>
        ContainerAnnotations.DeviceAccess(template.Annotations, volume) is not null;

    public static IEnumerable<HostDevice> Of(PodTemplate template, ContainerSpec container) =>
        from mount in container.Mounts
        join volume in template.Volumes.OfType<HostPathVolume>() on mount.Volume equals volume.Name
        let access = ContainerAnnotations.DeviceAccess(template.Annotations, volume.Name)
        where access is not null
        select new HostDevice(VolumeCalls.RealPath(volume.Path), mount.Path, access);

    /// <summary>The pod then fails here, and goes to a node that may have the device.</summary>
    /// <exception cref="VolumeError">This machine has no such device.</exception>
    public static void Check(HostPathVolume volume)
    {
        if (!Path.Exists(volume.Path)) throw new VolumeError($"this node has no device {volume.Path}");
        using var file = OpenFile.At(volume.Path);
        if (file.Type is not (FileType.CharacterDevice or FileType.BlockDevice or FileType.Directory))
            throw new VolumeError($"{volume.Path} is not a device: mount it as a volume");
    }
}
