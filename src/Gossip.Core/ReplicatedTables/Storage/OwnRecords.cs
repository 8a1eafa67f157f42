using System.Buffers.Binary;
using Gossip.Core.Turns;

namespace Gossip.Core.Replication;

/// <summary>
/// What this node alone keeps, by key: as durable as its rows, and told to nobody. A voter's promises are of that sort: they are worth
/// nothing on another node, and change too often to be gossiped.
/// </summary>
/// <param name="held">What the store gave back.</param>
sealed class OwnRecords(Journal journal, Dictionary<string, ReadOnlyMemory<byte>> held)
{
    readonly Queue<(LogPosition At, Action<Turn>? Then)> waiting = [];

    /// <summary>As last written, durable or not: a snapshot has it whole.</summary>
    public IReadOnlyDictionary<string, ReadOnlyMemory<byte>> Held => held;

    /// <summary>About what they take in a snapshot.</summary>
    public long Bytes { get; private set; } = held.Sum(record => SizeOf(record.Key, record.Value));

    /// <summary>Overwrites what is kept under the key; an empty value takes it out.</summary>
    /// <param name="then">Runs once that is durable, and everything that was kept before it.</param>
    public void Keep(string key, ReadOnlyMemory<byte> value, Turn turn, Action<Turn>? then = null)
    {
        Set(key, value);
        waiting.Enqueue((journal.Own(key, value, turn), then));
    }

    /// <summary>As <see cref="Keep"/> for each, in order. After a crash, all of them are there or none.</summary>
    public void KeepAll(IReadOnlyCollection<(string Key, ReadOnlyMemory<byte> Value)> batch, Turn turn)
    {
        foreach (var (key, value) in batch) Set(key, value);
        waiting.Enqueue((journal.OwnBatch(batch, turn), null));
    }

    /// <summary>The number that <see cref="KeepNumber"/> stored; 0 for none.</summary>
    public ulong Number(string key) =>
        BinaryPrimitives.TryReadUInt64LittleEndian(held.GetValueOrDefault(key).Span, out var number) ? number : 0;

    public void KeepNumber(string key, ulong number, Turn turn, Action<Turn>? then = null)
    {
        var value = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(value, number);
        Keep(key, value, turn, then);
    }

    /// <summary>Runs that once everything kept so far is durable: at once where it is.</summary>
    public void WhenDurable(Turn turn, Action<Turn> then)
    {
        if (waiting.Count == 0) then(turn);
        else waiting.Enqueue((journal.At, then));
    }

    public void OnPersisted(LogPosition confirmed, Turn turn)
    {
        while (waiting.TryPeek(out var write) && write.At.Value <= confirmed.Value)
        {
            waiting.Dequeue();
            write.Then?.Invoke(turn);
        }
    }

    void Set(string key, ReadOnlyMemory<byte> value)
    {
        Bytes += SizeOf(key, value) - SizeOf(key, held.GetValueOrDefault(key));
        if (value.IsEmpty) held.Remove(key);
        else held[key] = value;
    }

    static long SizeOf(string key, ReadOnlyMemory<byte> value) => value.IsEmpty ? 0 : key.Length + value.Length;
}
