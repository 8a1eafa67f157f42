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

    /// <summary>The <see cref="VolumeTimes"/>, as words of the form UID=TIME.</summary>
    public string Volumes { get; init; } = "";

    /// <summary>When each claim's volume was last saved, by the claim's uid.</summary>
    public Dictionary<string, long> VolumeTimes() => Volumes.Split(' ').Select(word => word.Split('=')).Where(pair => pair.Length == 2)
        .DistinctBy(pair => pair[0]).ToDictionary(pair => pair[0], pair => Number(pair[1]), StringComparer.Ordinal);

    public BackupStatus WithVolumeTimes(IEnumerable<KeyValuePair<string, long>> times) =>
        this with { Volumes = string.Join(' ', times.Select(one => $"{one.Key}={Text(one.Value)}")) };

    public BackupStatus Failed(string error, long now) => this with { Node = "", EndedAt = now, Failures = Failures + 1, Error = error };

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
    };

    public ImmutableArray<ObjectField> ToFields() =>
    [
        Field("cluster", Cluster), Field("endedAt", Text(EndedAt)), Field("error", Error), Field("failures", Text(Failures)),
        Field("goodAt", Text(GoodAt)), Field("goodEndedAt", Text(GoodEndedAt)), Field("node", Node), Field("pruneError", PruneError),
        Field("since", Text(Since)), Field("volumes", Volumes),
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
