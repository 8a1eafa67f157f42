namespace Gossip.Core.Queues;

/// <summary>How many items a queue has in some of its slots.</summary>
/// <param name="Waiting">Delayed ones included.</param>
/// <param name="Bytes">Of the unfinished items' payloads.</param>
readonly record struct QueueCount(int Waiting, int Delayed, int Running, int Dead, int Finished, long Bytes)
{
    public int Backlog => Waiting + Running + Dead;

    public static QueueCount Of(QueueItem item) => item.State switch
    {
        ItemState.Waiting => new(1, item.Wait > 0 ? 1 : 0, 0, 0, 0, item.Body.Length),
        ItemState.Running => new(0, 0, 1, 0, 0, item.Body.Length),
        ItemState.Dead => new(0, 0, 0, 1, 0, item.Body.Length),
        _ => new(0, 0, 0, 0, 1, 0),
    };

    public QueueCount Plus(in QueueCount other, int sign = 1) => new(
        Waiting + (sign * other.Waiting), Delayed + (sign * other.Delayed), Running + (sign * other.Running), Dead + (sign * other.Dead),
        Finished + (sign * other.Finished), Bytes + (sign * other.Bytes));
}

/// <summary>The counts of one host's copy of a queue, in memory and on disk together.</summary>
sealed class QueueCounts
{
    readonly QueueCount[] bySlot = new QueueCount[QueueSlots.Total];

    public QueueCount Total { get; private set; }

    /// <summary>The slots that have any item.</summary>
    public QueueSlots Occupied { get; private set; }

    public QueueCount In(QueueSlots slots)
    {
        if (slots.Covers(Occupied)) return Total;
        QueueCount sum = default;
        for (var left = slots & Occupied; !left.IsEmpty; left -= QueueSlots.Of(left.First)) sum = sum.Plus(bySlot[left.First]);
        return sum;
    }

    public void Add(int slot, in QueueCount count, int sign = 1)
    {
        (bySlot[slot], Total) = (bySlot[slot].Plus(count, sign), Total.Plus(count, sign));
        Occupied = bySlot[slot] == default ? Occupied - QueueSlots.Of(slot) : Occupied | QueueSlots.Of(slot);
    }

    public void Clear()
    {
        Array.Clear(bySlot);
        (Total, Occupied) = (default, QueueSlots.None);
    }
}
