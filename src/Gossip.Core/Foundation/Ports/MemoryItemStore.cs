using Gossip.Core.Primitives;

namespace Gossip.Core.Ports;

/// <summary>The item store of simulated and test machines.</summary>
sealed class MemoryItemStore : IItemStore
{
    static readonly Comparer<ItemHeader> ByDue = Comparer<ItemHeader>.Create((a, b) => (a.Due, a.Key).CompareTo((b.Due, b.Key)));

    readonly Dictionary<(string Queue, Dot Key), StoredItem> items = [];
    readonly Dictionary<(string Queue, BacklogKind Kind), SortedSet<ItemHeader>> lists = [];
    readonly Dictionary<(string Queue, string Id), List<Dot>> keys = [];

    public ulong Generation { get; private set; }

    public string? Damage => null;

    public long LogRoom { get; set; } = long.MaxValue;

    public IReadOnlyList<string> Queues =>
        [.. lists.Where(list => list.Value.Count > 0).Select(list => list.Key.Queue).Distinct().Order(StringComparer.Ordinal)];

    public IEnumerable<ItemHeader> List(string queue, BacklogKind kind) => lists.GetValueOrDefault((queue, kind)) ?? [];

    public IReadOnlyList<Dot> FindKeys(string queue, string id) => [.. keys.GetValueOrDefault((queue, id)) ?? []];

    public ReadOnlyMemory<byte> Read(string queue, Dot key) => items.GetValueOrDefault((queue, key)).Record;

    public void Write(ItemWrite write)
    {
        foreach (var (queue, key) in write.Deletes) Delete(queue, key);
        foreach (var item in write.Puts) Put(item);
        if (write.Retime is { UnixMilliseconds: var now })
            foreach (var item in items.Values.Where(item => item.Header.Kind == BacklogKind.Delayed).ToArray())
                Put(item with { Header = item.Header with { Due = Math.Min(item.Since, now) + item.Wait } });
        Generation = write.Generation;
    }

    public MemoryItemStore Copy()
    {
        var copy = new MemoryItemStore();
        copy.Write(new ItemWrite(Generation, [.. items.Values], [], null));
        return copy;
    }

    void Put(in StoredItem item)
    {
        Delete(item.Queue, item.Header.Key);
        items.Add((item.Queue, item.Header.Key), item);
        if (!lists.TryGetValue((item.Queue, item.Header.Kind), out var list)) lists[(item.Queue, item.Header.Kind)] = list = new(ByDue);
        list.Add(item.Header);
        if (!keys.TryGetValue((item.Queue, item.Id), out var twins)) keys[(item.Queue, item.Id)] = twins = [];
        twins.Add(item.Header.Key);
    }

    void Delete(string queue, Dot key)
    {
        if (!items.Remove((queue, key), out var item)) return;
        lists[(queue, item.Header.Kind)].Remove(item.Header);
        var twins = keys[(queue, item.Id)];
        twins.Remove(key);
        if (twins.Count == 0) keys.Remove((queue, item.Id));
    }
}
