using System.Text.RegularExpressions;

namespace Gossip.Volumes.Backups;

/// <summary>The damage that <c>restic check</c> reports. Any other error, such as a failed download, is none.</summary>
sealed partial class CheckFindings
{
    const int MaxLength = 160;

    /// <summary>The first line that shows damage; empty if none does.</summary>
    public string First { get; private set; } = "";

    /// <summary>Pack files whose content does not match their name.</summary>
    public SortedSet<string> CorruptPacks { get; } = new(StringComparer.Ordinal);

    /// <summary>The beginnings of the names of snapshot files that cannot be read.</summary>
    public SortedSet<string> CorruptSnapshots { get; } = new(StringComparer.Ordinal);

    /// <summary>A directory's listing is corrupt. Only reading all data finds its pack file.</summary>
    public bool HasCorruptTree { get; private set; }

    /// <summary>The index is damaged, or lists pack files that are missing or cut. The check may then not have read its share.</summary>
    public bool HasWrongIndex { get; private set; }

    /// <summary>restic believes that it has data which is lost, so a new backup would not upload it.</summary>
    public bool MisleadsBackups => HasWrongIndex || HasCorruptTree || CorruptPacks.Count > 0;

    public void Add(string line)
    {
        if (CorruptPack().Match(line) is { Success: true } pack) CorruptPacks.Add(pack.Groups["id"].Value);
        else if (CorruptSnapshot().Match(line) is { Success: true } snapshot) CorruptSnapshots.Add(snapshot.Groups["id"].Value);
        else if (CorruptTree().IsMatch(line)) HasCorruptTree = true;
        else if (WrongIndex().IsMatch(line)) HasWrongIndex = true;
        else if (!MissingBlob().IsMatch(line)) return;
        var summary = line.Split(": [")[0].Trim();
        if (First.Length == 0) First = summary[..Math.Min(summary.Length, MaxLength)];
    }

    [GeneratedRegex(@"\A(Pack ID does not match, want (?<id>[0-9a-f]{64})|pack (?<id>[0-9a-f]{64}) contains [0-9]+ errors)")]
    private static partial Regex CorruptPack();

    [GeneratedRegex(@"\A(error|snapshot error [0-9a-f]+): .*<snapshot/(?<id>[0-9a-f]{8,})>.*invalid data returned")]
    private static partial Regex CorruptSnapshot();

    [GeneratedRegex(@"\A +(decrypting blob .* failed|blob \S+ returned invalid hash|read blob .* wrong data returned)")]
    private static partial Regex CorruptTree();

    [GeneratedRegex(@"\Apack [0-9a-f]{8,}: (does not exist|unexpected file size)|\Aerror: error loading index .*(invalid data|ciphertext)")]
    private static partial Regex WrongIndex();

    [GeneratedRegex(@"not found in (index|repository)\z")]
    private static partial Regex MissingBlob();
}
