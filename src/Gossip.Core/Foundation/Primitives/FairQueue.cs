namespace Gossip.Core.Primitives;

/// <summary>A queue in which namespaces take turns, so that no item waits behind another's burst. Each keeps its own order.</summary>
/// <param name="itemsPerTurn">Items that a namespace may pass before it is the next one's turn.</param>
sealed class FairQueue<T>(int itemsPerTurn)
{
    sealed record Lane(string Namespace, Queue<T> Items);

    readonly Dictionary<string, Lane> lanes = new(StringComparer.Ordinal);
    readonly Queue<Lane> turns = [];
    int taken;

    public int Count { get; private set; }

    public void Enqueue(string @namespace, T item)
    {
        if (!lanes.TryGetValue(@namespace, out var lane))
        {
            lanes[@namespace] = lane = new Lane(@namespace, []);
            turns.Enqueue(lane);
        }
        lane.Items.Enqueue(item);
        Count++;
    }

    public T Peek() => turns.Peek().Items.Peek();

    public T Dequeue()
    {
        var lane = turns.Peek();
        var item = lane.Items.Dequeue();
        Count--;
        taken++;
        if (lane.Items.Count > 0 && taken < itemsPerTurn) return item;
        taken = 0;
        turns.Dequeue();
        if (lane.Items.Count > 0) turns.Enqueue(lane);
        else lanes.Remove(lane.Namespace);
        return item;
    }
}
