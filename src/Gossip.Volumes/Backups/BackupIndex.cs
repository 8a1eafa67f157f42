using System.Text.Json.Serialization;

namespace Gossip.Volumes.Backups;

/// <summary>What a backup has and lacks.</summary>
sealed class BackupIndex
{
    public const int CurrentFormat = 1;

    /// <summary>The only file in the snapshot of each part that is not a volume.</summary>
    public const string IndexFile = "index.json", ObjectsFile = "cluster.json", ImagesFile = "images.tar";

    public int Format { get; set; } = CurrentFormat;

    public string Id { get; set; } = "";

    /// <summary>The snapshot with the objects and the data of host apps, as <c>gossip backup --plain</c> writes them.</summary>
    public string ObjectsSnapshot { get; set; } = "";

    /// <summary>Null if no image was pushed.</summary>
    public string? ImagesSnapshot { get; set; }

    public int Objects { get; set; }

    public int Images { get; set; }

    public BackupSummary? HostApps { get; set; }

    /// <summary>Of all parts, before compression.</summary>
    public long Bytes { get; set; }

    public List<SavedVolume> Volumes { get; set; } = [];

    /// <summary>What should be in it and is not, and why.</summary>
    public List<string> Missing { get; set; } = [];

    /// <summary>The claims among those, as <c>NAMESPACE/NAME</c>.</summary>
    public List<string> MissingVolumes { get; set; } = [];

    /// <summary>The claims among those whose reason lies in their own namespace, such as a pod that does not stop.</summary>
    public List<string> SkippedVolumes { get; set; } = [];

    /// <summary>It leaves out volumes that the cluster's other backups have.</summary>
    public bool IsPartial { get; set; }

    /// <summary>The claims that the cluster's settings left out. See <see cref="VolumeExclusions"/>.</summary>
    public List<string> Exclusions { get; set; } = [];

    /// <summary>The cluster's setting of <see cref="VolumeExclusions.IgnoresLabel"/>.</summary>
    public bool IgnoresExcludeLabel { get; set; }

    /// <summary>Files that pods use and no backup covers.</summary>
    public List<string> LeftOut { get; set; } = [];

    /// <summary>Empty claims that only keep a Compose service on the node that has its path.</summary>
    public List<string> NodePathClaims { get; set; } = [];

    /// <summary>The pool of floating addresses.</summary>
    public List<string> Addresses { get; set; } = [];

    /// <summary>See <see cref="BackupSettings.Policy"/>.</summary>
    public Dictionary<string, string> Policy { get; set; } = [];

    public IEnumerable<string> Parts() =>
        Volumes.Select(volume => volume.Snapshot).Append(ObjectsSnapshot).Append(ImagesSnapshot).OfType<string>();
}

/// <param name="Claim"><c>NAMESPACE/NAME</c>.</param>
/// <param name="Root">The directory in the snapshot that has the files. restic saves no owner or mode for the top of a snapshot.</param>
/// <param name="Stopped">Why its pods were stopped for the copy; null if they ran on.</param>
sealed record SavedVolume(string Claim, string Node, string Snapshot, string Root, long Bytes, string? Stopped)
{
    /// <summary>Of its image, which can be less than the claim requests. 0 for a directory, and in backups of release 0.3.</summary>
    public long Size { get; init; }
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, UseStringEnumConverter = true, RespectNullableAnnotations = true)]
[JsonSerializable(typeof(BackupIndex))]
[JsonSerializable(typeof(SavedVolume[]))]
[JsonSerializable(typeof(StoredBackup[]))]
[JsonSerializable(typeof(string[]))]
sealed partial class RepositoryJson : JsonSerializerContext;
