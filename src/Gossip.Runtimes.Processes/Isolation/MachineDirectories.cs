using System.Collections.Immutable;
using Gossip.Core.Templates;
using Gossip.Runtimes.Volumes;

namespace Gossip.Runtimes.Processes.Isolation;

/// <summary>
/// A unit writes to its machine, whose top-level directories only the node knows. So its pod has a <c>hostPath</c> volume of <c>/</c>,
/// which gives it that right, and gets each directory that it does not mount itself. Any other write fails, and is not lost in memory.
/// </summary>
static class MachineDirectories
{
    /// <summary>The kernel's, those that the pod has of its own unless it mounts them, and those that systemd protects.</summary>
    static readonly string[] Excluded = ["/boot", "/dev", "/efi", "/proc", "/run", "/sys", "/tmp"];

    /// <summary>Such a mount's source is its own path.</summary>
    public static bool Includes(VolumeMount mount, PodTemplate template) => mount.Volume == VolumeOf(template) && mount.Path != "/";

    /// <param name="hiddenPaths">The node's own files. A directory that is one of them stays covered.</param>
    public static ContainerSpec AddTo(ContainerSpec spec, PodTemplate template, ImmutableArray<string> hiddenPaths)
    {
        if (VolumeOf(template) is not { } volume) return spec;
        var machine = MountTable.Read();
        var hidden = new HiddenPaths(hiddenPaths, machine);
        var directories = new DirectoryInfo("/").EnumerateDirectories().Where(each => each.LinkTarget is null).Select(each => each.FullName)
            .Except(Excluded).Except(spec.Mounts.Select(mount => mount.Path))
            .Where(path => hidden.Within(path, machine) is not [{ Path: "" }]).Order(StringComparer.Ordinal);
        var mounts = directories.Select(path => new VolumeMount(volume, path, SubPath: "", ReadOnly: false) { Propagation = "rslave" });
        return spec with { Mounts = [.. spec.Mounts, .. mounts], Security = spec.Security with { ReadOnlyRoot = true } };
    }

    static string? VolumeOf(PodTemplate template) => template.Volumes.OfType<HostPathVolume>()
        .FirstOrDefault(volume => volume.Path == "/" && volume.Name == template.Annotations[PodRelations.MachineRootKey])?.Name;
}
