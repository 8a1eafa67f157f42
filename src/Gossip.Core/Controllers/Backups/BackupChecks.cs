using System.Globalization;
using System.Numerics;

namespace Gossip.Core.Backups;

/// <summary>Slices of a repository's data, which restic divides by the first byte of each file's name.</summary>
/// <param name="First">A multiple of <paramref name="Count"/>.</param>
/// <param name="Count">A power of two.</param>
readonly record struct DataShare(int First, int Count)
{
    public const int Slices = 256;

    public static DataShare All => new(0, Slices);

    public int Next => (First + Count) % Slices;

    /// <summary>For <c>restic check --read-data-subset</c>.</summary>
    public string Subset
    {
        get
        {
            // restic selects by the byte's lowest bits. With the bits reversed, shares of any size continue one another.
            var reversed = 0;
            for (var bit = 0; bit < 8; bit++) reversed |= (First >> bit & 1) << 7 - bit;
            return string.Create(CultureInfo.InvariantCulture, $"{reversed + 1}/{Slices / Count}");
        }
    }
}

/// <summary>When a repository is checked, and how much of its data is read. Times are Unix milliseconds.</summary>
static class BackupChecks
{
    const long Hour = 3_600_000;

    /// <summary>Every backup begins with a check, so a daily schedule needs no others.</summary>
    const long Interval = 25 * Hour;

    /// <summary>256 slices take 32 days.</summary>
    const long PerSlice = 3 * Hour;

    /// <summary>A check after a long pause must not delay its backup by reading everything.</summary>
    const long MaxElapsed = 48 * Hour;

    /// <summary>So little that every check may read it.</summary>
    const long CheapBytes = 64 << 20;

    public static long DueAt(BackupStatus status) =>
        Math.Max(status.Since, status.CheckedAt) + (status.CheckError.Length > 0 ? Hour : Interval);

    /// <param name="bytes">Roughly what the repository holds.</param>
    /// <returns>Null if no data is due.</returns>
    public static DataShare? ShareOf(BackupStatus status, long bytes, long now)
    {
        var elapsed = Math.Clamp(now - (status.DataCheckedAt > 0 ? status.DataCheckedAt : status.Since), 0, MaxElapsed);
        var due = elapsed < PerSlice ? 0 : BitOperations.RoundUpToPowerOf2((uint)((elapsed + PerSlice / 2) / PerSlice));
        var cheap = (uint)Math.Min(DataShare.Slices, CheapBytes * DataShare.Slices / Math.Max(1, bytes));
        var count = (int)Math.Max(due, cheap == 0 ? 0 : 1u << BitOperations.Log2(cheap));
        return count == 0 ? null : new DataShare(status.NextSlice % DataShare.Slices / count * count, count);
    }
}
