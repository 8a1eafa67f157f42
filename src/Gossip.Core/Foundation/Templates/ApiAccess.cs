using System.Collections.Immutable;
using System.Text.Json;
using Gossip.Core.Primitives;

namespace Gossip.Core.Templates;

/// <summary>
/// The volume by which clients in a pod find the API: token, authority and namespace, where every client of Kubernetes looks for them.
/// It is part of the template of a pod that names a service account or asks for a token. Other pods get it from their node.
/// </summary>
static class ApiAccess
{
    /// <summary>The ConfigMap of every namespace that holds the authority's certificates, though no object does.</summary>
    public const string AuthorityMap = "kube-root-ca.crt", AuthorityKey = "ca.crt";

    public const string MountPath = "/var/run/secrets/kubernetes.io/serviceaccount";

    const string VolumeName = "kube-api-access";
    const int Mode = 0b110_100_100; // rw-r--r--: whoever a container runs as reads it, and nobody outside the pod reaches it

    /// <summary>The account that a pod says it is; empty when it names none.</summary>
    public static string AccountOf(JsonElement spec) =>
        JsonTexts.Text(spec, "serviceAccountName") is { Length: > 0 } name ? name : JsonTexts.Text(spec, "serviceAccount") ?? "";

    public static bool IsWanted(JsonElement spec, string runtime)
    {
        if (runtime == RuntimeNames.InProcess) return false;
        if (spec.TryGetProperty("automountServiceAccountToken", out var asked))
        {
            if (asked.ValueKind == JsonValueKind.True) return true;
            if (asked.ValueKind == JsonValueKind.False) return false;
        }
        return AccountOf(spec).Length > 0;
    }

    public static FilesVolume Volume { get; } = new(VolumeName, Mode, InMemory: true,
    [
        new TokenSource("token", null, "", TokenSource.Usual),
        new ConfigSource(new ConfigRef(IsSecret: false, AuthorityMap, Optional: true), [new ConfigItem(AuthorityKey, AuthorityKey, null)]),
        new FieldSource("namespace", null, "metadata.namespace", null),
    ]);

    /// <summary>
    /// No manifest can have this name. It is no tmpfs, which would slow down every pod's start, and which not every node may mount.
    /// </summary>
    static readonly FilesVolume DefaultVolume = Volume with { Name = $"{VolumeName}.default", InMemory = false };

    public static bool IsLeftToNode(JsonElement spec, string runtime) =>
        runtime != RuntimeNames.InProcess && !IsWanted(spec, runtime)
        && JsonTexts.Member(spec, "automountServiceAccountToken", JsonValueKind.False) is null;

    /// <summary>The pod did not ask for a token, so a container in which the mount could fail does without it.</summary>
    public static PodTemplate WithDefaultToken(PodTemplate pod)
    {
        var token = new VolumeMount(DefaultVolume.Name, MountPath, "", ReadOnly: true);
        ContainerSpec Mounted(ContainerSpec container) =>
            IsMountedIn(container, pod) ? container with { Mounts = container.Mounts.Add(token) } : container;
        return pod with
        {
            Volumes = pod.Volumes.Add(DefaultVolume),
            InitContainers = [.. pod.InitContainers.Select(Mounted)],
            Containers = [.. pod.Containers.Select(Mounted)],
        };
    }

    /// <summary>The pod names an account or asks for a token.</summary>
    public static bool IsInTemplate(PodTemplate pod) => pod.Volumes.Any(volume => ReferenceEquals(volume, Volume));

    /// <summary>Whether a container mounts the token, if its pod gets one.</summary>
    public static bool IsMountedIn(ContainerSpec container, PodTemplate pod) => pod.LeavesTokenToNode
        ? !container.Mounts.Any(mount => IsInTheWay(mount, pod))
        : container.Mounts.Any(mount => mount is { Volume: VolumeName, Path: MountPath });

    /// <summary>Only in a writable emptyDir can the mount point be created without leaving a trace.</summary>
    static bool IsInTheWay(VolumeMount mount, PodTemplate pod)
    {
        var path = mount.Path.TrimEnd('/') + "/";
        if (path.StartsWith("/run/", StringComparison.Ordinal)) path = "/var" + path; // /var/run is a link to /run
        if (path.StartsWith(MountPath + "/", StringComparison.Ordinal)) return true;
        return MountPath.StartsWith(path, StringComparison.Ordinal)
            && (mount.ReadOnly || !pod.Volumes.Any(volume => volume is EmptyDirVolume && volume.Name == mount.Volume));
    }

    /// <summary>The containers with the volume mounted, but for those that have something there already.</summary>
    public static ImmutableArray<ContainerSpec> Mount(ImmutableArray<ContainerSpec> containers) =>
    [
        .. containers.Select(container => container.Mounts.Any(mount => mount.Path.TrimEnd('/') == MountPath) ? container
            : container with { Mounts = container.Mounts.Add(new VolumeMount(VolumeName, MountPath, "", ReadOnly: true)) }),
    ];
}
