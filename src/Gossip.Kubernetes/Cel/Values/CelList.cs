namespace Gossip.Kubernetes.Cel.Values;

/// <summary>A list. One of <c>x-kubernetes-list-type</c> set or map has no order that matters. Not thread-safe.</summary>
/// <param name="load">Makes an item when it is first read.</param>
sealed class CelList(int count, Func<int, object> load) : ICelValue
{
    object?[]? loaded;

    public CelList(IReadOnlyList<object> items) : this(items.Count, at => items[at])
    {
    }

    public CelType Type => CelType.List;

    public int Count => count;

    /// <summary>The fields that identify an item: none in a set, and null in an ordinary list.</summary>
    public string[]? MapKeys { get; init; }

    public object this[int at] => (loaded ??= new object?[count])[at] ??= load(at);

    /// <exception cref="CelException">An item does not fit its schema.</exception>
    public IEnumerable<object> Items =>
        Enumerable.Range(0, count).Select(at => this[at] is CelError error ? throw new CelException(error.Message) : this[at]);
}
