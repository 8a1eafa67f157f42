using System.Globalization;
using System.Text;
using Gossip.Core.Replication;

namespace Gossip.Core.Tables.Claims;

/// <summary>What a volume's node measured of its file system. It is stored in the claim, so it is known while that node is down.</summary>
/// <param name="Size">In bytes, as a claim requests them: with the file system's own tables.</param>
/// <param name="InodePercent">A volume without free inodes takes no new file, however many bytes are free.</param>
sealed record VolumeUsage(long Size, long Used, long Available, int InodePercent)
{
    public const string Field = "gossip.usage";

    const int NearlyFullPercent = 90;

    /// <summary>Each stored change goes to every node, so smaller ones are not stored.</summary>
    const int StepPercent = 5;

    /// <summary>ext4 has marked it as having errors.</summary>
    public bool HasErrors { get; init; }

    /// <summary>As <c>df</c> counts.</summary>
    public int BytePercent => Used <= 0 ? 0 : (int)Math.Ceiling(100.0 * Used / ((double)Used + Available));

    public int Percent => Math.Max(BytePercent, InodePercent);

    public bool IsNearlyFull => Percent >= NearlyFullPercent;

    /// <summary>Null until a node has measured it, and for a volume that is a plain directory.</summary>
    public static VolumeUsage? Of(Row claim) =>
        claim[Field] is { IsNull: false } cell ? Parse(Encoding.UTF8.GetString(cell.Value.Span)) : null;

    public static VolumeUsage? Parse(string text) =>
        text.Split(' ').Select(Number).ToArray() is [{ } size, { } used, { } free, { } inodes, .. var rest]
            ? new VolumeUsage(size, used, free, (int)Math.Min(inodes, 100)) { HasErrors = rest is [1, ..] }
            : null;

    public bool IsWorthStoring(VolumeUsage? stored) =>
        stored is null || Size != stored.Size || IsNearlyFull != stored.IsNearlyFull || Percent == 100 != (stored.Percent == 100)
        || HasErrors != stored.HasErrors
        || Math.Abs(BytePercent - stored.BytePercent) >= StepPercent || Math.Abs(InodePercent - stored.InodePercent) >= StepPercent;

    public string ToText() =>
        string.Create(CultureInfo.InvariantCulture, $"{Size} {Used} {Available} {InodePercent} {(HasErrors ? 1 : 0)}");

    public (string Field, ReadOnlyMemory<byte> Value) ToCell() => (Field, Encoding.UTF8.GetBytes(ToText()));

    static long? Number(string text) => long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var value) ? value : null;
}
