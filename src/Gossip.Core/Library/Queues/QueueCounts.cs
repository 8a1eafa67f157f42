namespace Gossip.Core.Queues;

/// <summary>How many items a queue has in some of its slots.</summary>
/// <param name="Bytes">Of the unfinished items' payloads.</param>
readonly record struct QueueCount(int Ready, int Delayed, int Blocked, int Running, int Succeeded, int Dead, int Cancelled, long Bytes)
{
    public int Waiting => Ready + Delayed + Blocked;

    public int Backlog => Waiting + Running + Dead;

    public int[] ByStage() => [Ready, Delayed, Blocked, Running, Succeeded, Dead, Cancelled];

    public static QueueCount Of(in ItemFacts item) => item.Stage switch
    {
        ItemStage.Ready => new() { Ready = 1, Bytes = item.Bytes },
        ItemStage.Delayed => new() { Delayed = 1, Bytes = item.Bytes },
        ItemStage.Blocked => new() { Blocked = 1, Bytes = item.Bytes },
        ItemStage.Running => new() { Running = 1, Bytes = item.Bytes },
        ItemStage.Failed => new() { Dead = 1, Bytes = item.Bytes },
        ItemStage.Succeeded => new() { Succeeded = 1 },
        _ => new() { Cancelled = 1 },
    };

    public QueueCount Plus(in QueueCount other, int sign = 1) => new(
        Ready + (sign * other.Ready), Delayed + (sign * other.Delayed), Blocked + (sign * other.Blocked), Running + (sign * other.Running),
        Succeeded + (sign * other.Succeeded), Dead + (sign * other.Dead), Cancelled + (sign * other.Cancelled),
        Bytes + (sign * other.Bytes));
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
