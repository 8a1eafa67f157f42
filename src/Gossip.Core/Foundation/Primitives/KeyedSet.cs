using System.Collections;

namespace Gossip.Core.Primitives;

/// <summary>
/// Items by a key that each of them has. Unlike a dictionary it stores no key, which matters where every node has an entry for each pod.
/// Their order is that of a dictionary with the same past.
/// </summary>
sealed class KeyedSet<TKey, T> : IReadOnlyCollection<T>
    where TKey : struct, IEquatable<TKey>
    where T : class
{
    readonly HashSet<T> items;
    readonly HashSet<T>.AlternateLookup<TKey> byKey;
    readonly Func<T, TKey> keyOf;

    /// <summary>Each observer of a change looks up the same key in turn.</summary>
    T? lastFound;

    public KeyedSet(Func<T, TKey> keyOf)
    {
        this.keyOf = keyOf;
        items = new HashSet<T>(new ByKey(keyOf));
        byKey = items.GetAlternateLookup<TKey>();
    }

    public int Count => items.Count;

    public T? Find(TKey key)
    {
        if (lastFound is { } last && keyOf(last).Equals(key)) return last;
        return byKey.TryGetValue(key, out var found) ? lastFound = found : null;
    }

    /// <summary>It replaces the item that had its key.</summary>
    public void Put(T item)
    {
        lastFound = item;
        if (items.Add(item)) return;
        items.Remove(item);
        items.Add(item);
    }

    /// <summary>Nothing happens if another item has its key by now.</summary>
    public void Remove(T item)
    {
        if (!ReferenceEquals(Find(keyOf(item)), item)) return;
        items.Remove(item);
        lastFound = null;
    }

    /// <inheritdoc cref="Buffers.Shrink{T}(HashSet{T})"/>
    public void Shrink() => items.Shrink();

    public void TrimExcess() => items.TrimExcess();

    public HashSet<T>.Enumerator GetEnumerator() => items.GetEnumerator();

    IEnumerator<T> IEnumerable<T>.GetEnumerator() => GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    sealed class ByKey(Func<T, TKey> keyOf) : IEqualityComparer<T>, IAlternateEqualityComparer<TKey, T>
    {
        public bool Equals(T? one, T? other) => ReferenceEquals(one, other) || keyOf(one!).Equals(keyOf(other!));

        public int GetHashCode(T item) => GetHashCode(keyOf(item));

        public bool Equals(TKey key, T item) => key.Equals(keyOf(item));

        public int GetHashCode(TKey key) => key.GetHashCode();

        public T Create(TKey key) => throw new NotSupportedException();
    }
}
