using Gossip.Core.Primitives;

namespace Gossip.Kubernetes.Watching;

/// <summary>
/// The present renderings of one kind's objects, up to a size. When it is full it takes no more, because a list that is longer would
/// otherwise push out each entry before its next use. Not thread-safe.
/// </summary>
sealed class ShownCache
{
    /// <summary>Bytes of JSON: 10,000 pods, or 24 objects of the greatest size.</summary>
    public const int MaxBytes = 24 << 20;

    Dictionary<ObjectName, Shown> entries = [];
    long bytes;

    public bool IsEmpty => entries.Count == 0;

    public Shown? Find(ObjectName name) => entries.GetValueOrDefault(name);

    public void Put(Shown shown)
    {
        Remove(shown.Name);
        if (bytes + shown.Json.Length > MaxBytes && !IsIrreplaceable(shown)) return;
        entries.Add(shown.Name, shown);
        bytes += shown.Json.Length;
    }

    public void Remove(ObjectName name)
    {
        if (entries.Remove(name, out var gone)) bytes -= gone.Json.Length;
    }

    public void Clear()
    {
        entries = entries.Where(entry => IsIrreplaceable(entry.Value)).ToDictionary();
        bytes = entries.Values.Sum(shown => (long)shown.Json.Length);
    }

    /// <summary>A deletion time may be that of the first rendering, which no later one could repeat.</summary>
    public static bool IsIrreplaceable(Shown shown) => shown.Deletion.Length > 0;
}
