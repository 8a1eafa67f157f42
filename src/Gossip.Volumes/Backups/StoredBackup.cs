using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace Gossip.Volumes.Backups;

enum BackupState
{
    [JsonStringEnumMemberName("complete")] Complete,

    /// <summary>Its index names something that could not be saved.</summary>
    [JsonStringEnumMemberName("incomplete")] Incomplete,

    /// <summary>Somebody removed one of its snapshots.</summary>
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

    public static string[] TagsOf(string id, string cluster, DateTimeOffset time) =>
        [Tag, $"backup={id}", $"cluster={cluster}", Number("time", time.ToUnixTimeMilliseconds())];

    /// <summary>They repeat what a list needs, so that it reads no index.</summary>
    public static string[] TagsOf(BackupIndex index) =>
    [
        "part=index", Number("parts", index.Parts().Count()), Number("missing", index.Missing.Count),
        Number("volumes", index.Volumes.Count), Number("bytes", index.Bytes),
    ];

    public bool Has(string snapshot) => Parts.Any(part => part.StartsWith(snapshot, StringComparison.Ordinal));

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
        var state = index is null ? BackupState.Unfinished
            : parts.Length < Number(index, "parts") ? BackupState.Damaged
            : Number(index, "missing") > 0 ? BackupState.Incomplete
            : BackupState.Complete;
        return new StoredBackup(
            id, Text(snapshots[0], "cluster"), DateTimeOffset.FromUnixTimeMilliseconds(Number(snapshots[0], "time")), state,
            Number(index, "volumes"), Number(index, "bytes"), (string?)index?["id"], parts);
    }

    static string Text(JsonNode? snapshot, string key) => (snapshot?["tags"] as JsonArray ?? [])
        .Select(tag => $"{tag}".Split('=', 2)).FirstOrDefault(pair => pair.Length == 2 && pair[0] == key)?[1] ?? "";

    static long Number(JsonNode? snapshot, string key) =>
        long.TryParse(Text(snapshot, key), NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;

    static string Number(string key, long value) => string.Create(CultureInfo.InvariantCulture, $"{key}={value}");
}
