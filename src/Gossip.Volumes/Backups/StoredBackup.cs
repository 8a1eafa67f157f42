using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace Gossip.Volumes.Backups;

enum BackupState
{
    [JsonStringEnumMemberName("complete")] Complete,

    /// <summary>Its index names something that could not be saved.</summary>
    [JsonStringEnumMemberName("incomplete")] Incomplete,

    /// <summary>One of its snapshots is gone, or needs data that the repository has lost.</summary>
    [JsonStringEnumMemberName("damaged")] Damaged,

    /// <summary>It has no index: it still runs, or it failed.</summary>
    [JsonStringEnumMemberName("unfinished")] Unfinished,
}

/// <summary>The restic snapshots that share a backup's tag. The last to be written is its <see cref="BackupIndex"/>.</summary>
/// <param name="Parts">The other snapshots.</param>
sealed record StoredBackup(
    string Id, string Cluster, DateTimeOffset Time, BackupState State, long Volumes, long Bytes, string? Index, string[] Parts)
{
    public const string Tag = "gossip";

    /// <summary>Stands for the index in <see cref="DamagedParts"/>, because its id changes with its tags.</summary>
    const string IndexPart = "index";

    /// <summary>The short ids of the parts that cannot be read.</summary>
    public string[] DamagedParts { get; set; } = [];

    /// <summary>Its damage is in data that restic's index still lists.</summary>
    public bool NeedsFullCheck { get; set; }

    /// <summary>All that it lacks are <see cref="BackupIndex.SkippedVolumes"/>.</summary>
    public bool OnlySkips { get; set; }

    /// <inheritdoc cref="BackupIndex.IsPartial"/>
    public bool IsPartial { get; set; }

    /// <summary>Whether it is a backup of the cluster, though single namespaces may have kept their volumes out of it.</summary>
    [JsonIgnore]
    public bool IsUsable => State == BackupState.Complete || State == BackupState.Incomplete && OnlySkips;

    public static string[] TagsOf(string id, string cluster, DateTimeOffset time) =>
        [Tag, $"backup={id}", $"cluster={cluster}", Number("time", time.ToUnixTimeMilliseconds())];

    /// <summary>They repeat what a list needs, so that it reads no index.</summary>
    public static string[] TagsOf(BackupIndex index) =>
    [
        "part=index", Number("parts", index.Parts().Count()), Number("missing", index.Missing.Count),
        Number("volumes", index.Volumes.Count), Number("bytes", index.Bytes), Number("skipped", index.SkippedVolumes.Count),
        Number("partial", index.IsPartial ? 1 : 0),
    ];

    public bool Has(string snapshot) => Parts.Any(part => part.StartsWith(snapshot, StringComparison.Ordinal));

    /// <summary>Whether the snapshot is in the repository, and no check has found it damaged.</summary>
    public bool CanRead(string snapshot) =>
        (snapshot == Index || Has(snapshot)) && !DamagedSnapshots().Any(id => snapshot.StartsWith(id, StringComparison.Ordinal));

    /// <summary>Their short ids.</summary>
    public IEnumerable<string> DamagedSnapshots() => DamagedParts.Select(part => part == IndexPart ? Index![..8] : part);

    /// <param name="snapshots">The short ids of all that are damaged, in any backup.</param>
    public StoredBackup WithDamage(IReadOnlyCollection<string> snapshots, bool needsFullCheck)
    {
        List<string> damaged = [.. Parts.Select(part => part[..8]).Where(snapshots.Contains)];
        if (snapshots.Contains(Index![..8])) damaged.Add(IndexPart);
        return this with { DamagedParts = [.. damaged], NeedsFullCheck = needsFullCheck && damaged.Count > 0 };
    }

    public IEnumerable<string> DamageTags() => DamagedParts.Select(part => $"damaged={part}").Concat(NeedsFullCheck ? ["check=full"] : []);

    /// <param name="snapshots">As <c>restic snapshots --json</c> prints them.</param>
    /// <returns>Oldest first.</returns>
    public static StoredBackup[] Read(JsonNode? snapshots) =>
    [
        .. from snapshot in (snapshots as JsonArray ?? []).OfType<JsonNode>()
           group snapshot by Text(snapshot, "backup") into alike
           where alike.Key.Length > 0
           let backup = Of(alike.Key, [.. alike])
           orderby backup.Time
           select backup,
    ];

    static StoredBackup Of(string id, JsonNode[] snapshots)
    {
        var index = Array.Find(snapshots, one => Text(one, "part") == "index");
        string[] parts = [.. snapshots.Where(one => one != index).Select(one => (string)one["id"]!)];
        string[] damaged = [.. Texts(index, "damaged")];
        var state = index is null ? BackupState.Unfinished
            : parts.Length < Number(index, "parts") || damaged.Length > 0 ? BackupState.Damaged
            : Number(index, "missing") > 0 ? BackupState.Incomplete
            : BackupState.Complete;
        return new StoredBackup(
            id, Text(snapshots[0], "cluster"), DateTimeOffset.FromUnixTimeMilliseconds(Number(snapshots[0], "time")), state,
            Number(index, "volumes"), Number(index, "bytes"), (string?)index?["id"], parts)
        {
            DamagedParts = damaged,
            NeedsFullCheck = Text(index, "check") == "full",
            IsPartial = Number(index, "partial") > 0,
            OnlySkips = Number(index, "skipped") >= Number(index, "missing"),
        };
    }

    static string Text(JsonNode? snapshot, string key) => Texts(snapshot, key).FirstOrDefault("");

    static IEnumerable<string> Texts(JsonNode? snapshot, string key) => (snapshot?["tags"] as JsonArray ?? [])
        .Select(tag => $"{tag}".Split('=', 2)).Where(pair => pair.Length == 2 && pair[0] == key).Select(pair => pair[1]);

    static long Number(JsonNode? snapshot, string key) =>
        long.TryParse(Text(snapshot, key), NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;

    static string Number(string key, long value) => string.Create(CultureInfo.InvariantCulture, $"{key}={value}");
}
