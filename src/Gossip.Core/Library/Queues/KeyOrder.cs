using Gossip.Core.Primitives;

namespace Gossip.Core.Queues;

/// <summary>
/// The order of the waiting and running items of each user's key, those on disk included. It follows from the items alone, so it is right
/// again as soon as the sides of a partition have merged. A dead letter holds up nothing.
/// </summary>
sealed class KeyOrder
{
    sealed class Line
    {
        public SortedSet<(long Sequence, Dot Key)> Items { get; } = [];
        public int Running { get; set; }
    }

    readonly Dictionary<ulong, Line> lines = [];

    /// <summary>Owned keys whose next item may be free to start. The owner empties it.</summary>
    public Queue<ulong> Changed { get; } = [];

    public void Count(in ItemFacts item, int sign, bool isOwned)
    {
        if (item.KeyHash == 0 || item.Stage > ItemStage.Running) return;
        if (!lines.TryGetValue(item.KeyHash, out var line)) lines[item.KeyHash] = line = new Line();
        _ = sign > 0 ? line.Items.Add((item.Sequence, item.Key)) : line.Items.Remove((item.Sequence, item.Key));
        if (item.Stage == ItemStage.Running) line.Running += sign;
        if (line.Items.Count == 0) lines.Remove(item.KeyHash);
        else if (isOwned && line.Running == 0) Changed.Enqueue(item.KeyHash);
    }

    /// <returns>Null if the key has no item, or one runs.</returns>
    public Dot? Next(ulong keyHash) => lines.GetValueOrDefault(keyHash) is { Running: 0 } line ? line.Items.Min.Key : null;

    /// <returns>Null if the key has no item.</returns>
    public long? LastSequence(ulong keyHash) => lines.GetValueOrDefault(keyHash)?.Items.Max.Sequence;

    public void Own(QueueSlots slots)
    {
        Changed.Clear();
        foreach (var keyHash in lines.Keys.Where(hash => slots.Has((int)(hash % QueueSlots.Total)))) Changed.Enqueue(keyHash);
    }

    public void Clear() => lines.Clear();
}
