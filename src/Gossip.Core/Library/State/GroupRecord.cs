using System.Globalization;
using Gossip.Core.Locks;
using Gossip.Core.Primitives;

namespace Gossip.Core.State;

/// <summary>One process that keeps a copy.</summary>
readonly record struct CopyHolder(string Name, ulong Start)
{
    public NodeId Id => NodeId.Of(Name);
}

/// <summary>What the voters store of a group's state.</summary>
/// <param name="Token">The greatest fencing token that has claimed it.</param>
/// <param name="Claimant">Random, and names the owner of the epoch.</param>
/// <param name="Floor">Acknowledged, and at most seconds old. It shows that a disk has gone back.</param>
/// <param name="InSync">Each has every acknowledged write, for as long as that process runs.</param>
sealed record GroupRecord(long Token, long Epoch, ulong Claimant, LogPoint Floor, CopyHolder[] InSync)
{
    public static readonly GroupRecord None = new(0, 0, 0, default, []);

    /// <summary>The claimant holds no lock, and replaces the state from a backup.</summary>
    public bool IsImporting { get; init; }

    public bool Lists(NodeId node) => Array.Exists(InSync, holder => holder.Id == node);

    public string ToLine(string group) => string.Create(CultureInfo.InvariantCulture,
        $"{group} {Token} {Epoch} {Claimant:x} {Floor.Epoch} {Floor.Seq} {(IsImporting ? "importing" : "owned")}")
        + string.Concat(InSync.Select(holder => string.Create(CultureInfo.InvariantCulture, $" {holder.Name}@{holder.Start:x}")));

    /// <summary>Lines that somebody has edited beyond recognition are left out.</summary>
    public static SortedDictionary<string, GroupRecord> ReadAll(string? text)
    {
        var records = new SortedDictionary<string, GroupRecord>(StringComparer.Ordinal);
        foreach (var line in text?.Split('\n') ?? [])
            if (line.Split(' ') is [var group, var token, var epoch, var claimant, var floorEpoch, var floorSeq, var role, .. var holders]
                && LockNames.IsOfGroup(group))
                records[group] = new GroupRecord(
                    Number(token), Number(epoch), Hex(claimant), new LogPoint(Number(floorEpoch), Number(floorSeq)),
                    [.. holders.Select(holder => holder.Split('@')).Select(parts => new CopyHolder(parts[0], Hex(parts[^1])))])
                {
                    IsImporting = role == "importing",
                };
        return records;

        static long Number(string text) =>
            long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number < long.MaxValue / 4 ? number : 0;

        static ulong Hex(string text) => ulong.TryParse(text, NumberStyles.AllowHexSpecifier, null, out var number) ? number : 0;
    }
}
