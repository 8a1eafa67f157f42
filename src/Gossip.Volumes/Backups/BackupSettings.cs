using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Gossip.Core.Backups;
using Gossip.Core.Kinds;
using Gossip.Core.View;

namespace Gossip.Volumes.Backups;

/// <summary>The keys of the settings' Secret. restic can run commands for other kinds of repository and other variables.</summary>
sealed partial class BackupSettings(IEnumerable<KeyValuePair<string, string>> values)
{
    public const string RepositoryKey = "repository", PasswordKey = "password", KeyId = "AWS_ACCESS_KEY_ID", Key = "AWS_SECRET_ACCESS_KEY";

    /// <summary>The id of the cluster that this one was restored from. It becomes its own when a schedule is turned on.</summary>
    public const string ContinuesKey = "continues";

    public const int MaxLength = 8192, MaxKept = 10_000;

    public static readonly string[] Variables = [KeyId, Key, "AWS_SESSION_TOKEN", "AWS_DEFAULT_REGION"];

    public static readonly string[] KeepKeys = ["keep-last", "keep-hourly", "keep-daily", "keep-weekly", "keep-monthly", "keep-yearly"];

    static readonly string[] Keys = [RepositoryKey, PasswordKey, ContinuesKey, BackupSchedule.Key, .. KeepKeys, .. Variables];

    readonly ImmutableSortedDictionary<string, string> values =
        values.Where(one => one.Value.Length > 0).ToImmutableSortedDictionary(StringComparer.Ordinal);

    /// <summary>Empty if it is not set.</summary>
    public string this[string key] => values.GetValueOrDefault(key, "");

    public string Repository => this[RepositoryKey];

    public bool IsDirectory => !Repository.StartsWith("s3:", StringComparison.Ordinal);

    public BackupSchedule? Schedule => BackupSchedule.Parse(this[BackupSchedule.Key]);

    /// <summary>Null keeps every backup.</summary>
    public Retention? Retention => KeepKeys.Any(values.ContainsKey) ? new([.. KeepKeys.Select(key => Count(this[key]) ?? 0)]) : null;

    public static BackupSettings Read(JsonNode? json) =>
        new((json as JsonObject ?? []).Select(one => KeyValuePair.Create(one.Key, one.Value?.ToString() ?? "")));

    /// <summary>Null if none are saved.</summary>
    public static BackupSettings? Of(ClusterView view) => view.ObjectIndex.Find(BackupSchedule.Settings) is not { } secret ? null : new(
        from field in secret.Fields
        where field.Path.StartsWith("data.", StringComparison.Ordinal)
        let key = field.Path["data.".Length..]
        select KeyValuePair.Create(key, BackupSchedule.Setting(_ => field.Json, key).TrimEnd('\r', '\n')));

    public JsonObject ToJson() => new(values.Select(one => KeyValuePair.Create(one.Key, (JsonNode?)one.Value)));

    public ImmutableArray<ObjectField> ToFields() =>
    [
        .. values.Select(one => BackupStatus.Field(one.Key, Convert.ToBase64String(Encoding.UTF8.GetBytes(one.Value)))),
        new("type", "\"Opaque\""u8.ToArray()),
    ];

    public BackupSettings With(string key, string value) => new(values.SetItem(key, value));

    /// <summary>The schedule and the retention, which are no secrets.</summary>
    public BackupSettings Policy() => new(values.Where(one => one.Key == BackupSchedule.Key || KeepKeys.Contains(one.Key)));

    /// <summary>These values, and the others' for the rest. The retention and the credentials are each taken whole.</summary>
    public BackupSettings Over(BackupSettings? others) => new((others?.values ?? values)
        .RemoveRange(Retention is null ? [] : KeepKeys).RemoveRange(values.ContainsKey(KeyId) ? Variables : []).SetItems(values));

    /// <exception cref="VolumeException">Says what is wrong.</exception>
    public BackupSettings Checked() => Problem() is { } problem ? throw new VolumeException(problem) : this;

    /// <summary>It never quotes a password or a credential.</summary>
    public string? Problem()
    {
        foreach (var (key, value) in values)
        {
            if (!Keys.Contains(key)) return $"'{key}' is not a setting of backups: use only {string.Join(", ", Keys)}";
            if (value.Length > MaxLength || value.Any(char.IsControl)) return $"{key} must be one line of at most {MaxLength} characters";
            if (KeepKeys.Contains(key) && Count(value) is null) return $"{key} must be a number from 0 to {MaxKept}";
        }
        if (Repository.Length == 0) return "no repository is saved in the cluster: pass --repository, or --to for a backup file";
        if (IsDirectory ? !Path.IsPathFullyQualified(Repository) : !S3().IsMatch(Repository))
            return "the repository must be an absolute path, or s3:https://HOST/BUCKET with an optional path and no user or password";
        if (this[PasswordKey].Trim().Length == 0)
            return "the repository needs a password: pass --password-file. 'gossip keygen --to FILE' makes one for a new repository";
        // Without them, restic would ask a cloud's metadata service for the machine's own credentials.
        if (!IsDirectory && (this[KeyId].Length == 0 || this[Key].Length == 0))
            return $"S3 needs {KeyId} and {Key}: set them in the environment, or pass --env-file";
        if (this[BackupSchedule.Key].Length > 0 && Schedule is null)
            return $"'{this[BackupSchedule.Key]}' is not a schedule: write it like '0 3 * * *', '@daily' or '@every 6h'";
        return Retention is { KeepsNothing: true } ? "the retention keeps nothing: set at least one count above 0" : null;
    }

    static int? Count(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count) && count <= MaxKept ? count : null;

    [GeneratedRegex(@"\As3:(https?://)?([A-Za-z0-9][A-Za-z0-9.-]*|\[[0-9A-Fa-f:.]+\])(:[0-9]{1,5})?(/[A-Za-z0-9._~+=,-]+)+/?\z")]
    private static partial Regex S3();
}
