using Gossip.Core.Templates;
using Gossip.Runtimes.Pods;

namespace Gossip.Runtimes.Volumes;

/// <summary>Keeps the node's keys, tokens and data out of the hostPath volumes of containers that are not privileged.</summary>
sealed class HostPathMasks(PodTemplate template, PodPolicy policy)
{
    /// <summary>Checks a pod before any of its host paths is created.</summary>
    /// <exception cref="VolumeError">A mount has nothing but hidden files.</exception>
    public void Check()
    {
        foreach (var container in template.AllContainers)
            foreach (var (mount, volume) in Checked(container)) Within(mount, volume.Path);
    }

    /// <summary>The paths in a container that must be covered, after its volumes are mounted.</summary>
    /// <inheritdoc cref="Check" path="/exception"/>
    public List<(string Path, bool IsFolder)> Of(ContainerSpec container, Func<VolumeMount, string> sourceOf)
    {
        List<(string, bool)> masks = [];
        if (!Checked(container).Any()) return masks; // always so on Windows, where a container's paths are not valid ones
        var targets = container.Mounts.Select(TargetOf).ToList();
        foreach (var (mount, _) in Checked(container))
        {
            var deeper = targets.Where(other => HiddenPaths.Below(other, TargetOf(mount)) is { Length: > 0 }).ToList();
            masks.AddRange(Within(mount, sourceOf(mount)).Select(place => (Path: TargetOf(mount).TrimEnd('/') + place.Path, place.IsFolder))
                .Where(mask => !deeper.Exists(other => HiddenPaths.Below(mask.Path, other) is not null)));
        }
        return masks;
    }

    static string TargetOf(VolumeMount mount) => Path.TrimEndingDirectorySeparator(Path.GetFullPath(mount.Path, "/"));

    IEnumerable<(VolumeMount Mount, HostPathVolume Volume)> Checked(ContainerSpec container) =>
        container.Security.Privileged || !OperatingSystem.IsLinux() ? []
            : container.Mounts.Join(template.Volumes.OfType<HostPathVolume>(), mount => mount.Volume, volume => volume.Name,
                (mount, volume) => (mount, volume), StringComparer.Ordinal);

    List<(string Path, bool IsFolder)> Within(VolumeMount mount, string source)
    {
        var machine = MountTable.Read();
        var places = new HiddenPaths(policy.Hidden, machine).Within(VolumeCalls.RealPath(source), machine);
        // A mask in a bidirectional mount would cover the files on the machine too.
        if (places is [{ Path: "" }] || (places.Count > 0 && mount.Propagation == "rshared"))
        {
            throw new VolumeError($"volume '{mount.Volume}': {source} holds the node's own keys, tokens or data, which only a "
                + "privileged container may mount. Use another path, or set securityContext.privileged");
        }
        return places;
    }
}
