using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Gossip.Core.Primitives;

namespace Gossip.Core.View;

/// <summary>What happened lately, as this node saw it: the newest 4,096. What repeats is counted, not repeated.</summary>
sealed class EventLog
{
    public const int Kept = 4096;

    readonly record struct Key(ObjectName About, string AboutUid, string Reason, string Message);

    static readonly Comparer<EventView> ByNumber = Comparer<EventView>.Create((one, other) => one.Number.CompareTo(other.Number));

    readonly List<EventView> events = []; // oldest first, and contiguous because each view copies them
    readonly Dictionary<Key, EventView> known = [];
    int dropped; // at the front, removed in batches
    ulong numbers;
    ImmutableArray<EventView> latest; // default once it is out of date

    public void Note(
        ObjectName about, string uid, bool warning, string reason, string message, WallTime at, int times = 1, string? node = null,
        string container = "")
    {
        latest = default;
        var key = new Key(about, uid, reason, message);
        var noted = new EventView(++numbers, about, uid, warning, reason, message, at, at, times) { Node = node, Container = container };
        if (known.TryGetValue(key, out var before))
        {
            noted = before with { Number = numbers, Last = at, Count = before.Count + times };
            events.RemoveAt(events.BinarySearch(before, ByNumber));
        }
        events.Add(known[key] = noted);
        if (known.Count <= Kept) return;
        var oldest = events[dropped++];
        known.Remove(new Key(oldest.About, oldest.AboutUid, oldest.Reason, oldest.Message));
        if (dropped < Kept / 16) return;
        events.RemoveRange(0, dropped);
        dropped = 0;
    }

    public ImmutableArray<EventView> ToArray() => latest.IsDefault ? latest = [.. CollectionsMarshal.AsSpan(events)[dropped..]] : latest;
}
