using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Node.Store;

/// <summary>
/// The file that says whose a data folder is, in words that people can read: a <see cref="StoreCard"/>, a line each, with a checksum.
/// </summary>
/// <param name="Node">The node's name.</param>
sealed record FolderCard(string Node, bool HasLog, ImmutableArray<string> Damage)
{
    public const string FileName = "node";

    /// <summary>So many sentences say enough, at each start again.</summary>
    const int DamageMost = 16;

    const string TitleStart = "gossip data folder ", Title = TitleStart + "3", PartitionedTitle = TitleStart + "4";
    const string NodeIs = "node ", LogIs = "log", DamageIs = "damage ", LossIs = "loss ", SumIs = "sum ";
    const int LongestFile = 16 * 1024;

    /// <inheritdoc cref="StoreContents.LossCode"/>
    public string? LossCode { get; init; }

    public int Format { get; init; } = StoreFormat.Version;

    public StoreCard ToStoreCard() => new(NodeId.Of(Node), HasLog, Damage);

    /// <summary>Null when there is none, and when its checksum is wrong.</summary>
    public static FolderCard? Read(string folder)
    {
        var path = Path.Combine(folder, FileName);
        if (!File.Exists(path) || new FileInfo(path).Length > LongestFile) return null;
        var lines = File.ReadAllText(path).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        if (lines is not [Title or PartitionedTitle, _, _, ..] || !lines[1].StartsWith(NodeIs, StringComparison.Ordinal)) return null;
        if (lines[^1] != SumIs + SumOf(lines[..^1])) return null;
        return new FolderCard(
            lines[1][NodeIs.Length..], lines.Contains(LogIs),
            [.. lines.Where(line => line.StartsWith(DamageIs, StringComparison.Ordinal)).Select(line => line[DamageIs.Length..])])
        {
            LossCode = Array.Find(lines, line => line.StartsWith(LossIs, StringComparison.Ordinal))?[LossIs.Length..],
            Format = lines[0] == Title ? StoreFormat.Version : StoreFormat.Partitioned,
        };
    }

    /// <summary>The format that the file names, if it is newer than today's and not just a damaged 3 or 4.</summary>
    public static int? NewerFormat(string folder)
    {
        var path = Path.Combine(folder, FileName);
        if (!File.Exists(path) || new FileInfo(path).Length > LongestFile) return null;
        if (File.ReadAllText(path).Split('\n', StringSplitOptions.RemoveEmptyEntries) is not [var title, .. var rest]) return null;
        if (rest is [.. var body, var sum] && (sum == SumIs + SumOf([Title, .. body]) || sum == SumIs + SumOf([PartitionedTitle, .. body])))
            return null;
        return title.StartsWith(TitleStart, StringComparison.Ordinal)
            && int.TryParse(title.AsSpan(TitleStart.Length), CultureInfo.InvariantCulture, out var format)
            && format > StoreFormat.Partitioned
            ? format
            : null;
    }

    public void Write(string folder)
    {
        List<string> lines =
        [
            Format == StoreFormat.Version ? Title : PartitionedTitle, NodeIs + Node, .. HasLog ? (string[])[LogIs] : [],
            .. Damage.Take(DamageMost).Select(damage => DamageIs + damage.ReplaceLineEndings(" ")),
        ];
        if (LossCode is not null) lines.Add(LossIs + LossCode);
        var text = string.Concat(lines.Append(SumIs + SumOf(lines)).Select(line => line + "\n"));
        Durable.Replace(Path.Combine(folder, FileName), Encoding.UTF8.GetBytes(text), []);
    }

    static string SumOf(IEnumerable<string> lines) =>
        StableHash.Of(string.Join('\n', lines)).ToString("x16", CultureInfo.InvariantCulture);
}
