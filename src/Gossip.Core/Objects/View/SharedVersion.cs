using Gossip.Core.Primitives;
using Gossip.Core.Replication;

namespace Gossip.Core.View;

/// <summary>
/// A version that is computed from an object's row, so it is the same on every node and after a restart. Its 42 high bits are the time of
/// the last write in milliseconds. The 20 low bits, the tag, identify the state: 10 count the row's writes, so that a merge with an older
/// write raises the version too, and 10 are a hash.
/// </summary>
static class SharedVersion
{
    /// <summary>Every version is below this, until the year 2109.</summary>
    public const ulong Limit = 1UL << 62;

    const int HashBits = 10, TagBits = 20;
    const ulong HashMask = (1UL << HashBits) - 1, TagMask = (1UL << TagBits) - 1;

    public static ulong Of(Row row)
    {
        var (latest, writes) = (0L, 0UL);
        var countsElements = !ForgottenKeys.AreIn(row);
        for (var cells = row.GetEnumerator(); cells.MoveNext();)
        {
            latest = Math.Max(latest, cells.Stamp.UnixMilliseconds);
            if (countsElements || Fields.FieldOfElement(cells.Current.Field) is null) writes += cells.Generation;
        }
        return At(latest, 0) + (writes << HashBits) + (StableHash.Mix(row.Mark()) & HashMask);
    }

    /// <summary>The version at a time that has the tag of another version, or of any hash.</summary>
    public static ulong At(long unixMilliseconds, ulong tag) => ((ulong)Math.Max(1, unixMilliseconds) << TagBits) | TagOf(tag);

    public static long TimeOf(ulong version) => (long)(version >> TagBits);

    public static ulong TagOf(ulong version) => version & TagMask;
}
