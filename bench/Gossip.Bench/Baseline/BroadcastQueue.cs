namespace Gossip.Bench.Baseline;

/// <summary>
/// memberlist's transmit-limited queue: the least transmitted go first, of those the longest, of those the newest. A broadcast replaces
/// an earlier one about the same subject.
/// </summary>
sealed class BroadcastQueue
{
    /// <summary>Messages that do not fit are looked past this often, in search of shorter ones.</summary>
    const int MaxMisses = 8;

    const int TransmitsShift = 48, LengthShift = 32;

    readonly PriorityQueue<BaselineMessage, long> queue = new();
    readonly Dictionary<int, uint> newest = []; // by subject; replaced broadcasts are dropped when they come up
    readonly List<(BaselineMessage Message, long Order)> taken = [];
    uint last;

    public bool IsEmpty => newest.Count == 0;

    public void Add(in BaselineMessage message)
    {
        newest[message.Subject] = ++last;
        queue.Enqueue(message, (long)(ushort.MaxValue - message.Bytes) << LengthShift | ~last);
    }

    /// <summary>Adds what fits into the room, and returns the room that is left.</summary>
    public int Fill(List<BaselineMessage> into, int room, int transmits)
    {
        for (var misses = 0; misses < MaxMisses && queue.TryDequeue(out var message, out var order);)
        {
            if (newest.GetValueOrDefault(message.Subject) != ~(uint)order) continue;
            var needs = message.Bytes + BaselineMessage.PartBytes;
            if (needs > room) misses++;
            else
            {
                room -= needs;
                into.Add(message);
                order += 1L << TransmitsShift;
            }
            if (order >> TransmitsShift < transmits) taken.Add((message, order));
            else newest.Remove(message.Subject);
        }
        foreach (var (message, order) in taken) queue.Enqueue(message, order);
        taken.Clear();
        return room;
    }
}
