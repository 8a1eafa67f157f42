using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Templates;
using Gossip.Core.View;

namespace Gossip.Core.Survival;

/// <summary>Where a pod keeps its data.</summary>
static class PodStorage
{
    /// <summary>What a pod wants from these is its own node's, wherever it runs.</summary>
    public static readonly string[] MachinePaths =
        ["/dev", "/proc", "/sys", "/run", "/tmp", "/var/run", "/var/log", "/lib/modules", "/etc/localtime", "/etc/timezone"];

    /// <summary>Every machine has these, and every unit mounts them, whether or not it keeps data there.</summary>
    public static readonly string[] UsualPaths = ["/etc", "/home", "/mnt", "/opt", "/root", "/run", "/srv", "/tmp", "/usr", "/var"];

    /// <summary>Those that exist.</summary>
    public static IEnumerable<(ClaimVolume Volume, ObjectView Claim)> ClaimsOf(PodView pod, ClusterView view)
    {
        foreach (var volume in pod.Template.Volumes)
            if (volume is ClaimVolume mounted && view.ObjectIndex.Find(NameOf(mounted, pod.Namespace, pod.Name)) is { } claim)
                yield return (mounted, claim);
    }

    public static ObjectName NameOf(ClaimVolume volume, string @namespace, string pod) =>
        new(PersistentVolumeClaimKind.Kind, @namespace, volume.IsOfPod ? $"{volume.Name}-{pod}" : volume.Claim);

    /// <summary>Null for an unbound claim, and for a PersistentVolume that every node reaches.</summary>
    public static string? NodeOf(ObjectView claim) =>
        claim.LocalVolume?.Node ?? (Annotation(claim, ClaimBinding.NodeAnnotation) is { Length: > 0 } node ? node : null);

    /// <summary>Where a container mounts it; null if none does.</summary>
    public static string? PathOf(PodTemplate pod, Volume volume) => MountsOf(pod, volume).Select(mount => mount.Path).FirstOrDefault();

    /// <summary>The directories and files of its node that it may write to. On another node it would find other data there.</summary>
    public static IEnumerable<string> WrittenHostPaths(PodTemplate pod) =>
        from volume in pod.Volumes.OfType<HostPathVolume>()
        where volume is { ReadOnly: false, Type: not ("Socket" or "CharDevice" or "BlockDevice") }
            && MountsOf(pod, volume).Any(mount => !mount.ReadOnly)
            && !Array.Exists(MachinePaths, directory => $"{volume.Path}/".StartsWith($"{directory}/", StringComparison.Ordinal))
        select volume.Path;

    /// <summary>The paths of its node that hold its data. A unit's claim, if it has one, stands for those in the usual places.</summary>
    public static IEnumerable<string> DataPaths(PodTemplate pod)
    {
        if (pod.Labels[PodRelations.UnitLabel] is null) return WrittenHostPaths(pod);
        var own = WrittenHostPaths(pod).Except(UsualPaths);
        if (pod.Volumes.Any(volume => volume is ClaimVolume)) return own;
        var state = pod.Containers.SelectMany(container => container.Environment).Where(variable => variable.Name == "STATE_DIRECTORY");
        return own.Union(state.SelectMany(variable => variable.Value.Split(':', StringSplitOptions.RemoveEmptyEntries)));
    }

    /// <summary>A Compose file does not name all of its claims, so this says where one comes from.</summary>
    /// <param name="path">In the container; null if that is not known.</param>
    public static string Describe(ObjectView claim, string? path)
    {
        var origin = Annotation(claim, ReleasedVolume.AnonymousAnnotation) == "true" ? ", an image's VOLUME or an anonymous volume" : "";
        return $"the volume {claim.Name.Name}{(path is null ? "" : $" (at {path}{origin})")}";
    }

    public static string? Annotation(ObjectView claim, string key) =>
        JsonTexts.Text(JsonTexts.TryParse(claim[Fields.Annotations] ?? default) ?? default, key);

    static IEnumerable<VolumeMount> MountsOf(PodTemplate pod, Volume volume) =>
        pod.AllContainers.SelectMany(container => container.Mounts).Where(mount => mount.Volume == volume.Name);
}
