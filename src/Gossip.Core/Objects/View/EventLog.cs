using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Gossip.Core.Primitives;

namespace Gossip.Core.View;

/// <summary>What happened lately, as this node saw it: the newest 4,096. What repeats is counted, not repeated.</summary>
/// <remarks>
/// Most nodes are never asked for events. So they are worded when somebody reads them, on the reader's thread, or when too many wait.
/// </remarks>
sealed class EventLog
{
    public const int Kept = 4096;

    /// <summary>Room for the placements that can be kept, and three changes of each.</summary>
    const int MaxDeferred = 4 * Kept;

    sealed record Worded(
        ObjectName About, string Uid, bool Warning, string Reason, string Message, WallTime At, int Times, string? Node, string Container)
        : IDeferredEvents
    {
        public bool IsNew => false;

        public void NoteIn(EventLog log) => log.Add(About, Uid, Warning, Reason, Message, At, Times, Node, Container);
    }


    readonly record struct Key(ObjectName About, string AboutUid, string Reason, string Message);

    static readonly Comparer<EventView> ByNumber = Comparer<EventView>.Create((one, other) => one.Number.CompareTo(other.Number));

    readonly Lock gate = new();
    readonly List<EventView> events = []; // oldest first, and contiguous because each view copies them
    readonly Dictionary<Key, EventView> known = [];
    readonly List<IDeferredEvents> deferred = []; // oldest first, and all newer than the events
    long deferredInAll;
    bool isWording;
    int dropped; // at the front, removed in batches
    ulong numbers;
    ImmutableArray<EventView> latest; // default once it is out of date
    Lazy<ImmutableArray<EventView>>? snapshot;

    public void Note(
        ObjectName about, string uid, bool warning, string reason, string message, WallTime at, int times = 1, string? node = null,
        string container = "")
    {
        lock (gate)
        {
            if (isWording) Add(about, uid, warning, reason, message, at, times, node, container);
            else Defer(new Worded(about, uid, warning, reason, message, at, times, node, container));
        }
    }

    public void Defer(IDeferredEvents change)
    {
        lock (gate)
        {
            deferred.Add(change);
            deferredInAll++;
            snapshot = null;
            if (deferred.Count < MaxDeferred) return;
            deferred.RemoveRange(0, CountOutdated(deferred.Count));
            if (deferred.Count > MaxDeferred - Kept) Word(deferred.Count);
        }
    }

    /// <summary>Drops the deferred changes that later ones have pushed out.</summary>
    public void Shrink()
    {
        lock (gate)
        {
            deferred.RemoveRange(0, CountOutdated(deferred.Count));
            deferred.TrimExcess();
        }
    }

    /// <summary>The events until now. If a later snapshot is read first, this one has its events too.</summary>
    public Lazy<ImmutableArray<EventView>> Snapshot()
    {
        lock (gate)
        {
            var upTo = deferredInAll;
            return snapshot ??= new(() => Read(upTo));
        }
    }

    public ImmutableArray<EventView> ToArray() => Snapshot().Value;

    ImmutableArray<EventView> Read(long upTo)
    {
        lock (gate)
        {
            Word((int)Math.Max(0, deferred.Count - (deferredInAll - upTo)));
            return latest.IsDefault ? latest = [.. CollectionsMarshal.AsSpan(events)[dropped..]] : latest;
        }
    }

    /// <summary>Turns the oldest of what was deferred into events.</summary>
    void Word(int count)
    {
        isWording = true;
        for (var i = CountOutdated(count); i < count; i++) deferred[i].NoteIn(this);
        isWording = false;
        deferred.RemoveRange(0, count);
    }

    /// <summary>How many of the oldest are followed by so many new events that they would be pushed out anyway.</summary>
    int CountOutdated(int among)
    {
        var first = among;
        for (var later = 0; first > 0 && later < Kept;)
            if (deferred[--first].IsNew) later++;
        return first;
    }

    void Add(
        ObjectName about, string uid, bool warning, string reason, string message, WallTime at, int times, string? node, string container)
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
}
