using System.Collections.Immutable;
using Docker.DotNet.Models;
using Gossip.Core.Templates;
using Gossip.Runtimes.Devices;
using Gossip.Runtimes.Volumes;
using ContainerSpec = Gossip.Core.Templates.ContainerSpec;

namespace Gossip.Runtimes.Docker;

/// <summary>A container's bind mounts, in the engine's two forms.</summary>
static class ContainerMounts
{
    /// <param name="relabel">
    /// Label the node's own files for SELinux, which only the string form can request. As with the kubelet, host paths and NFS shares keep
    /// their labels: relabelling a system directory can break the machine.
    /// </param>
    /// <exception cref="VolumeError">A mount has no source.</exception>
    public static (List<Mount> Mounts, List<string> Binds) Of(
        PodTemplate template, ContainerSpec container, PodVolumes volumes, ImmutableArray<(string At, string File)> files, bool relabel,
        EngineVersion? version)
    {
        (List<Mount> mounts, List<string> binds) = ([], []);
        foreach (var (index, mount) in container.Mounts.Index().Where(each => !HostDevices.IsDevice(template, each.Item.Volume)))
        {
            var isOurs = template.Volumes.FirstOrDefault(volume => volume.Name == mount.Volume) is not (HostPathVolume or NfsVolume);
            var source = volumes.PinnedSource(mount, volumes.PinPath(container, index));
            Add(source, mount.Path, volumes.IsReadOnly(mount), mount.Propagation, isOurs);
        }
        // Not a tmpfs, into which Podman would copy the files that it covers.
        foreach (var (at, isFolder) in volumes.MasksOf(container))
            Add(isFolder ? volumes.EmptyDirectory() : "/dev/null", at, isReadOnly: true, propagation: "", isOurs: false);
        foreach (var (at, file) in files.Where(file => !container.Mounts.Any(mount => mount.Path == file.At)))
            Add(file, at, isReadOnly: false, propagation: "", isOurs: true);
        return (mounts, binds);

        void Add(string source, string target, bool isReadOnly, string propagation, bool isOurs)
        {
            // The string form cannot hold a colon. The label is the shared one, because several pods can mount one claim.
            if (relabel && isOurs && !(source + target).Contains(':', StringComparison.Ordinal))
            {
                binds.Add($"{source}:{target}:{(isReadOnly ? "ro" : "rw")},z{(propagation.Length > 0 ? "," : "")}{propagation}");
                return;
            }
            var isShallow = isReadOnly && version is { MountsReadOnlyRecursively: true };
            var options = new BindOptions { Propagation = propagation, ReadOnlyNonRecursive = isShallow };
            mounts.Add(new Mount
            {
                Type = "bind",
                Source = source,
                Target = target,
                ReadOnly = isReadOnly,
                BindOptions = propagation.Length > 0 || isShallow ? options : null!,
            });
        }
    }
}
