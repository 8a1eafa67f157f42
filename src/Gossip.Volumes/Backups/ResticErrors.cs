using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Gossip.Volumes.Backups;

/// <summary>restic ran, and failed.</summary>
sealed class ResticException(string message, ResticErrors errors, int exitCode) : IOException(message)
{
    public ResticErrors Errors => errors;

    /// <summary>It saved a snapshot without the files that it could not read.</summary>
    public bool SkippedFiles => exitCode == 3;
}

/// <summary>What one run of restic wrote to its standard error. Versions before 0.17 have one exit code for all failures.</summary>
sealed partial class ResticErrors
{
    const int MaxLines = 3, MaxLength = 300;

    readonly List<string> lines = [];
    int labelErrors, reportedErrors;

    public bool IsEmpty => lines.Count == 0;

    public bool LacksBucket { get; private set; }

    public bool LacksRepository { get; private set; }

    public bool HasWrongPassword { get; private set; }

    public bool IsTooOld { get; private set; }

    /// <summary>A disk or a quota is exhausted.</summary>
    public bool IsFull { get; private set; }

    /// <summary>Data is missing from the repository, or fails its checksum.</summary>
    public bool ShowsDamage { get; private set; }

    /// <summary>Who holds the lock that kept it from starting; null if none did.</summary>
    public string? LockHolder { get; private set; }

    /// <summary>restic 0.17 tries to remove the SELinux label of each restored file, and cannot be told not to.</summary>
    public bool AreOnlyLabels => labelErrors > 0 && labelErrors == reportedErrors;

    public static JsonObject? Parse(string line)
    {
        try
        {
            return line.StartsWith('{') ? JsonNode.Parse(line) as JsonObject : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    public void Add(string line)
    {
        var text = Parse(line) is { } json ? $"{json["message"] ?? (json["error"] as JsonObject)?["message"] ?? json}" : line;
        text = text.ReplaceLineEndings(" ").Trim();
        if (text.Length == 0) return;
        if (LabelNotRemoved().IsMatch(text))
        {
            labelErrors++;
            return;
        }
        if (ErrorCount().Match(text) is { Success: true } count)
            reportedErrors = int.Parse(count.Groups[1].Value, CultureInfo.InvariantCulture);
        if (Locked().Match(text) is { Success: true } locked) LockHolder = locked.Groups[1].Value;
        LacksBucket |= text.Contains("bucket does not exist", StringComparison.Ordinal);
        LacksRepository |= LacksBucket || text.Contains("Is there a repository", StringComparison.Ordinal);
        HasWrongPassword |= text.Contains("wrong password", StringComparison.Ordinal);
        IsTooOld |= text.Contains("unsupported repository version", StringComparison.Ordinal);
        IsFull |= Full().IsMatch(text);
        ShowsDamage |= Damage().IsMatch(text);
        if (lines.Count == MaxLines) lines.RemoveAt(1); // the first is often the cause
        lines.Add(text[..Math.Min(text.Length, MaxLength)]);
    }

    public override string ToString() => string.Join(' ', lines);

    [GeneratedRegex(@"xattr\.L?Remove .* security\.selinux: [a-z ]+\z")]
    private static partial Regex LabelNotRemoved();

    [GeneratedRegex("There were ([0-9]{1,9}) errors")]
    private static partial Regex ErrorCount();

    [GeneratedRegex(@"repository is already locked (?:exclusively )?by (PID [0-9]+ on \S*)")]
    private static partial Regex Locked();

    [GeneratedRegex("no space left on device|quota exceeded|minimum free (disk|drive) threshold", RegexOptions.IgnoreCase)]
    private static partial Regex Full();

    [GeneratedRegex("ciphertext verification failed|not found in (repository|index)|Unknown blob|blob <[^>]+> not found"
        + "|(invalid|wrong) data returned|returned invalid hash|<data/[^>]+>.*(no such file|does not exist|file is too short|EOF)")]
    private static partial Regex Damage();
}
