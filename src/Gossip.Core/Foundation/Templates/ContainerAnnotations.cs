using System.Collections.Immutable;

namespace Gossip.Core.Templates;

/// <summary>A path in a volume that starts as a copy of an image's files.</summary>
/// <param name="Path">Relative to the volume.</param>
readonly record struct VolumeSeed(string Volume, string Image, string Path)
{
    /// <summary>Where such an image has its directory or file. The copy has this name too, until it is complete.</summary>
    public const string Root = ".gossip-copy";

    /// <summary>The part of a repository's name, after the namespace, that marks images which hold a user's files.</summary>
    public const string Repositories = "gossip-files";

    public override string ToString() => $"{Volume} {Image} {Path}";
}

/// <summary>Docker's settings for which Kubernetes has no field. Read on demand, so that adopted pods have them too.</summary>
static class ContainerAnnotations
{
    /// <summary>A label of the nodes that act on these annotations.</summary>
    public const string NodeLabel = "gossip.dev/compose";

    /// <summary>A label of the nodes that act on <see cref="FreePortAnnotation"/> and <see cref="InlineFiles"/>.</summary>
    public const string PortsAndFilesLabel = "gossip.dev/ports-files";

    /// <summary>Each is followed by a container's name.</summary>
    public const string UserPrefix = "user.gossip.dev/", GroupsPrefix = "groups.gossip.dev/";

    public const string DevicesKey = "gossip.dev/devices", SeedsKey = "gossip.dev/fill-from", ImageVolumesKey = "gossip.dev/image-volumes";

    /// <summary>Followed by a container's name.</summary>
    public const string InitPrefix = "init.gossip.dev/";

    public const string VariablesKey = "gossip.dev/cluster-variables";

    /// <summary>Whether an init is its process 1, to pass on signals and reap orphans.</summary>
    public static bool HasInit(Labels annotations, string container) => annotations[InitPrefix + container] == "true";

    /// <summary>Whether it gets <c>POD_IP</c> and <c>KUBERNETES_*</c>, by which many programs decide that they run in Kubernetes.</summary>
    public static bool HasClusterVariables(Labels annotations) => annotations[VariablesKey] != "false";

    /// <summary><c>USER[:GROUP]</c> in place of the image's own; null for none.</summary>
    public static string? User(Labels annotations, string container) => annotations[UserPrefix + container];

    /// <summary>Names of further groups, from the image's <c>/etc/group</c>.</summary>
    public static string[] Groups(Labels annotations, string container) => Split(annotations[GroupsPrefix + container]);

    /// <summary>The cgroup access, such as <c>rwm</c>, if this hostPath volume stands for devices. Null for any other volume.</summary>
    public static string? DeviceAccess(Labels annotations, string volume) =>
        Split(annotations[DevicesKey]).Select(ReadDevice).FirstOrDefault(device => device?.Volume == volume)?.Access;

    /// <summary>Whether a container's own files, and the volumes that its image declares, last through its restarts.</summary>
    public static bool KeepsImageVolumes(Labels annotations) => annotations[ImageVolumesKey] == "pod";

    public static ImmutableArray<VolumeSeed> Seeds(Labels annotations) => [.. Lines(annotations).Select(ReadSeed).OfType<VolumeSeed>()];

    public static void Check(Labels annotations, ImmutableArray<Volume> volumes, TemplateFaults faults)
    {
        foreach (var item in Split(annotations[DevicesKey]))
            Require(
                DevicesKey, ReadDevice(item) is { } device && Find(device.Volume) is HostPathVolume,
                $"\"{item}\" is not VOLUME=ACCESS, with a hostPath volume and some of the letters rwm");
        foreach (var line in Lines(annotations))
            Require(
                SeedsKey, ReadSeed(line) is { } seed && Find(seed.Volume) is ClaimVolume or EmptyDirVolume,
                $"\"{line}\" is not VOLUME IMAGE PATH, with a claim or an emptyDir, and a relative path without \"..\"");
        foreach (var key in (string[])[VolumeOwner.TmpfsKey, VolumeOwner.FilesKey])
            foreach (var item in Split(annotations[key]))
                Require(key, VolumeOwner.Read(item) is not null, $"\"{item}\" is not VOLUME=UID:GID:MODE, such as cache=1000:1000:750");
        foreach (var (key, list) in annotations)
            foreach (var item in key.StartsWith(Ulimit.Prefix, StringComparison.Ordinal) ? Split(list) : [])
                Require(key, Ulimit.Read(item) is not null, $"\"{item}\" is not NAME=SOFT:HARD, such as nofile=1024:4096");
        Require(ImageVolumesKey, annotations[ImageVolumesKey] is null or "pod" or "container", "is neither pod nor container");

        Volume? Find(string name) => volumes.FirstOrDefault(volume => volume.Name == name);

        void Require(string key, bool isValid, string message) => faults.RefuseIf(!isValid, $"metadata.annotations[{key}]", message);
    }

    public static string[] Split(string? list) =>
        list?.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries) ?? [];

    static string[] Lines(Labels annotations) => annotations[SeedsKey]?.Split('\n', StringSplitOptions.RemoveEmptyEntries) ?? [];

    static (string Volume, string Access)? ReadDevice(string item) =>
        item.Split('=') is [var volume, { Length: > 0 and <= 3 } access] && !access.AsSpan().ContainsAnyExcept("rwm")
            ? (volume, access)
            : null;

    static VolumeSeed? ReadSeed(string line) =>
        line.Split(' ', 3) is [var volume, var image, var path] && path.Split('/').All(part => part is not ("" or "." or ".."))
        && !path.Contains('\0', StringComparison.Ordinal)
            ? new VolumeSeed(volume, image, path)
            : null;
}
