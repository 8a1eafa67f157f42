namespace Gossip.Kubernetes.Cel.Values;

/// <summary>A list. One of <c>x-kubernetes-list-type</c> set or map has no order that matters.</summary>
sealed class CelList(int count, Func<int, object> itemAt) : ICelValue
{
    public CelList(IReadOnlyList<object> items) : this(items.Count, at => items[at])
    {
    }

    public CelType Type => CelType.List;

    public int Count => count;

    /// <summary>The fields that identify an item: none in a set, and null in an ordinary list.</summary>
    public string[]? MapKeys { get; init; }

    public object this[int at] => itemAt(at);

    /// <summary>Does not tell its count, because a list that was added to itself can be too long to copy.</summary>
    /// <exception cref="CelException">An item does not fit its schema.</exception>
    public IEnumerable<object> Items
    {
        get
        {
            for (var at = 0; at < count; at++)
            {
                var item = itemAt(at);
                yield return item is CelError error ? throw new CelException(error.Message) : item;
            }
        }
    }
}
