using System.Globalization;
using System.Text;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;

namespace Gossip.Core.Tables;

/// <summary>
/// That somebody deletes an object: since when, and how long its pods have to end. A later deletion can only be more urgent.
/// </summary>
readonly record struct Deletion(WallTime At, TimeSpan Grace)
{
    /// <summary>When the grace is over.</summary>
    public WallTime Due => new(At.UnixMilliseconds + (long)Grace.TotalMilliseconds);

    /// <summary>What <see cref="Fields.Deleting"/> says; null while nobody deletes the object.</summary>
    internal static Deletion? Of(Cell? life) => life is { IsNull: false } cell
        ? new Deletion(new WallTime(cell.Stamp.UnixMilliseconds), ReadGrace(cell.Value.Span) ?? TimeSpan.Zero)
        : null;

    /// <summary>Seconds as text.</summary>
    internal static byte[] WriteGrace(TimeSpan grace) =>
        Encoding.UTF8.GetBytes(grace.TotalSeconds.ToString("0.###", CultureInfo.InvariantCulture));

    /// <summary>Null for what is no number of seconds.</summary>
    internal static TimeSpan? ReadGrace(ReadOnlySpan<byte> text) =>
        double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var seconds) && seconds <= int.MaxValue
            ? TimeSpan.FromSeconds(seconds)
            : null;
}
