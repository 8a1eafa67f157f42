using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.View;

namespace Gossip.Core.Backups;

/// <summary>How the cluster's backups go. It is a ConfigMap that the nodes write. Times are Unix milliseconds, and 0 for never.</summary>
sealed record BackupStatus
{
    public static readonly ObjectName Name = new(ConfigMapKind.Kind, "kube-system", "gossip-backup-status");

    /// <summary>Tells this cluster's backups from others in the same repository.</summary>
    public string Cluster { get; init; } = "";

    /// <summary>When the schedule was set.</summary>
    public long Since { get; init; }

    /// <summary>The node that runs a backup now; empty for none.</summary>
    public string Node { get; init; } = "";

    public long EndedAt { get; init; }

    /// <summary>In a row.</summary>
    public int Failures { get; init; }

    /// <summary>Why the last one failed or is incomplete.</summary>
    public string Error { get; init; } = "";

    /// <summary>Why old backups could not be removed.</summary>
    public string PruneError { get; init; } = "";

    /// <summary>When the last complete backup began.</summary>
    public long GoodAt { get; init; }

    public long GoodEndedAt { get; init; }

    /// <summary>What the last backup lacks for reasons that lie in single namespaces. Repeating it would not help.</summary>
    public string Lacks { get; init; } = "";

    /// <summary>When a check of the repository last ended.</summary>
    public long CheckedAt { get; init; }

    /// <summary>Why that check did not finish.</summary>
    public string CheckError { get; init; } = "";

    /// <summary>When a check last read a <see cref="DataShare"/>.</summary>
    public long DataCheckedAt { get; init; }

    public int NextSlice { get; init; }

    /// <summary>What is wrong with the repository, and the remedy.</summary>
    public string Damage { get; init; } = "";

    /// <summary>The schedule of the cluster that this one was restored from, until the user turns it on or off.</summary>
    public string Undecided { get; init; } = "";

    /// <summary>The <see cref="VolumeTimes"/>, as words of the form UID=TIME.</summary>
    public string Volumes { get; init; } = "";

    /// <summary>When each claim's volume was last saved, by the claim's uid.</summary>
    public Dictionary<string, long> VolumeTimes() => Volumes.Split(' ').Select(word => word.Split('=')).Where(pair => pair.Length == 2)
        .DistinctBy(pair => pair[0]).ToDictionary(pair => pair[0], pair => Number(pair[1]), StringComparer.Ordinal);

    public BackupStatus WithVolumeTimes(IEnumerable<KeyValuePair<string, long>> times) =>
        this with { Volumes = string.Join(' ', times.Select(one => $"{one.Key}={Text(one.Value)}")) };

    public BackupStatus Failed(string error, long now) => this with { Node = "", EndedAt = now, Failures = Failures + 1, Error = error };

    /// <summary>The schedule goes on as after a success, so that no namespace can have the others backed up again and again.</summary>
    /// <param name="lacks">See <see cref="Lacks"/>; empty for a complete backup.</param>
    public BackupStatus Succeeded(long started, string lacks, long now) => this with
    {
        EndedAt = now,
        GoodEndedAt = now,
        GoodAt = lacks.Length == 0 ? started : GoodAt,
        Failures = 0,
        Error = "",
        Lacks = lacks,
    };

    public static BackupStatus Of(ClusterView view) => view.ObjectIndex.Find(Name) is { } stored
        ? Read(path => stored[path] ?? default) with { Volumes = Value(path => stored[path] ?? default, "volumes") }
        : new();

    /// <summary>Without <see cref="Volumes"/>, which may be long.</summary>
    public static BackupStatus Read(Func<string, ReadOnlyMemory<byte>> json) => new()
    {
        Cluster = Value(json, "cluster"),
        Since = Number(Value(json, "since")),
        Node = Value(json, "node"),
        EndedAt = Number(Value(json, "endedAt")),
        Failures = (int)Math.Min(int.MaxValue - 1, Number(Value(json, "failures"))),
        Error = Value(json, "error"),
        PruneError = Value(json, "pruneError"),
        GoodAt = Number(Value(json, "goodAt")),
        GoodEndedAt = Number(Value(json, "goodEndedAt")),
        Lacks = Value(json, "lacks"),
        CheckedAt = Number(Value(json, "checkedAt")),
        CheckError = Value(json, "checkError"),
        DataCheckedAt = Number(Value(json, "dataCheckedAt")),
        NextSlice = (int)(Number(Value(json, "nextSlice")) % DataShare.Slices),
        Damage = Value(json, "damage"),
        Undecided = Value(json, "undecided"),
    };

    public ImmutableArray<ObjectField> ToFields() =>
    [
        Field("checkError", CheckError), Field("checkedAt", Text(CheckedAt)), Field("cluster", Cluster), Field("damage", Damage),
        Field("dataCheckedAt", Text(DataCheckedAt)), Field("endedAt", Text(EndedAt)), Field("error", Error),
        Field("failures", Text(Failures)), Field("goodAt", Text(GoodAt)), Field("goodEndedAt", Text(GoodEndedAt)), Field("lacks", Lacks),
        Field("nextSlice", Text(NextSlice)), Field("node", Node), Field("pruneError", PruneError), Field("since", Text(Since)),
        Field("undecided", Undecided), Field("volumes", Volumes),
    ];

    /// <summary>A key in the data of a ConfigMap or Secret.</summary>
    public static ObjectField Field(string key, string value) =>
        new($"data.{key}", Encoding.UTF8.GetBytes(JsonValue.Create(value).ToJsonString()));

    /// <inheritdoc cref="Field"/>
    public static string Value(Func<string, ReadOnlyMemory<byte>> json, string key) =>
        JsonTexts.TryParse(json($"data.{key}")) is { } value ? JsonTexts.Scalar(value) : "";

    static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);

    /// <summary>An edited number must still be a valid time.</summary>
    static long Number(string text) =>
        text.Length <= 13 && long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;
}
