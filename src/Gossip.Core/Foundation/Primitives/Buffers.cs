namespace Gossip.Core.Primitives;

/// <summary>Collections keep their greatest size, so a burst would leave its buffers on every node.</summary>
static class Buffers
{
    const int MaxKept = 2048;

    /// <summary>Empties it, and frees it if it has grown large.</summary>
    public static void Reset<T>(this List<T> list)
    {
        list.Clear();
        if (list.Capacity > MaxKept) list.Capacity = 0;
    }

    /// <summary>Frees the unused part of a large set that is nearly empty. Nobody may be enumerating it.</summary>
    public static void Shrink<T>(this HashSet<T> set)
    {
        if (set.Capacity > MaxKept && set.Count < set.Capacity / 16) set.TrimExcess();
    }
}
