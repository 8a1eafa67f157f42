using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Gossip.Core.Primitives;

namespace Gossip.Core.Templates;

/// <summary>Something that the containers of a pod may mount; ends with the pod, except what is the host's.</summary>
[JsonPolymorphic(TypeDiscriminatorPropertyName = "is")] // a pod is remembered as JSON beside its containers
[JsonDerivedType(typeof(EmptyDirVolume), "emptyDir")]
[JsonDerivedType(typeof(HostPathVolume), "hostPath")]
[JsonDerivedType(typeof(FilesVolume), "files")]
[JsonDerivedType(typeof(ClaimVolume), "claim")]
[JsonDerivedType(typeof(NfsVolume), "nfs")]
abstract record Volume(string Name)
{
    /// <summary>No mount of it can be written.</summary>
    public bool ReadOnly { get; init; }

    /// <summary>In a launch: the claim that the volume stands for; none for other volumes.</summary>
    internal Uid ClaimUid { get; init; }

    /// <summary>In a launch: an earlier pod has had the volume, so it must not be created anew.</summary>
    internal bool MustExist { get; init; }
}

/// <param name="InMemory">A tmpfs; what is in it counts as the containers' memory.</param>
/// <param name="SizeLimit">Beyond it the pod is evicted; null for none.</param>
sealed record EmptyDirVolume(string Name, bool InMemory, Bytes? SizeLimit) : Volume(Name);

/// <param name="Type">As in Kubernetes: empty, <c>Directory</c>, <c>DirectoryOrCreate</c>, <c>File</c>, <c>FileOrCreate</c>, <c>Socket</c>
/// …</param>
sealed record HostPathVolume(string Name, string Path, string Type) : Volume(Name)
{
    /// <summary>In a launch: a <c>local</c> PersistentVolume, to which <c>fsGroup</c> applies.</summary>
    internal bool IsLocalVolume { get; init; }
}

/// <summary>A PersistentVolumeClaim's volume: it outlives the pod, on the node that first ran one with it.</summary>
/// <param name="Claim">The claim's name; to a runtime its path, <c>NAMESPACE/FOLDER</c>.</param>
sealed record ClaimVolume(string Name, string Claim) : Volume(Name)
{
    /// <summary>Each pod has one of its own: <c>VOLUME-POD</c>.</summary>
    public bool IsOfPod { get; init; }

    /// <summary>To a runtime: how much it may hold; zero for no bound.</summary>
    public Bytes Size { get; init; }
}

/// <summary>A folder of a file server, mounted by the system's own tool while the pod is there.</summary>
/// <param name="Server">Its name or address.</param>
/// <param name="Path">The folder's, on the server.</param>
sealed record NfsVolume(string Name, string Server, string Path) : Volume(Name)
{
    /// <summary>As for mount(8).</summary>
    public ImmutableArray<string> Options { get; init; } = [];
}

/// <summary>
/// ConfigMap, Secret, downward API or several of them projected: to a runtime all are files that the core hands it
/// (VolumeFiles) and hands it anew when an object changed.
/// </summary>
/// <param name="Mode">Of files that name none, as in chmod.</param>
/// <param name="InMemory">It holds secrets: a tmpfs where the runtime can.</param>
sealed record FilesVolume(string Name, int Mode, bool InMemory, ImmutableArray<FileSource> Sources) : Volume(Name)
{
    /// <summary>In a launch: a <c>projected</c> or <c>downwardAPI</c> volume, which has the mode of a tmpfs.</summary>
    internal bool IsProjected { get; init; }
}

/// <summary>Where some of the files of a volume come from.</summary>
[JsonPolymorphic(TypeDiscriminatorPropertyName = "from")]
[JsonDerivedType(typeof(ConfigSource), "config")]
[JsonDerivedType(typeof(FieldSource), "field")]
[JsonDerivedType(typeof(TokenSource), "token")]
abstract record FileSource;

/// <param name="Items">Which keys become which files; empty for every key under its own name.</param>
sealed record ConfigSource(ConfigRef From, ImmutableArray<ConfigItem> Items) : FileSource;

/// <summary>One file of the downward API: a field of the pod, or an amount that a container may have.</summary>
sealed record FieldSource(string Path, int? Mode, string? FieldPath, ResourceField? Resource) : FileSource;

/// <summary>One file with a token by which the pod shows who it is. It is written anew in good time before it ends.</summary>
/// <param name="Audience">For whom it is; empty for the cluster's API.</param>
sealed record TokenSource(string Path, int? Mode, string Audience, TimeSpan Life) : FileSource
{
    /// <summary>Of a token for which the manifest says nothing.</summary>
    public static readonly TimeSpan Usual = TimeSpan.FromHours(1);
}

/// <param name="Path">Relative to the volume, without <c>..</c>.</param>
readonly record struct ConfigItem(string Key, string Path, int? Mode);

/// <param name="Optional">A pod may start without it; otherwise it waits for it.</param>
readonly record struct ConfigRef(bool IsSecret, string Name, bool Optional);

/// <summary>One key of a ConfigMap or Secret.</summary>
readonly record struct ConfigKey(ConfigRef From, string Key);

/// <summary>Kubernetes' <c>resourceFieldRef</c>.</summary>
/// <param name="Container">Whose; in a container's own variables it may be empty for itself.</param>
/// <param name="Resource"><c>limits.cpu</c>, <c>requests.memory</c> …</param>
/// <param name="Divisor">In thousandths: 1 for <c>1m</c>, 1000 for <c>1</c>. The answer is rounded up.</param>
readonly record struct ResourceField(string Container, string Resource, long Divisor);
