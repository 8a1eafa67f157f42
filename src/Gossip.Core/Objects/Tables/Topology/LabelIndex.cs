namespace Gossip.Core.Tables.Topology;

/// <summary>Items by a label, so that a selector meets only what it may match. Equal histories give equal orders.</summary>
sealed class LabelIndex<T>
    where T : class
{
    readonly Dictionary<(string Key, string Value), HashSet<T>> byLabel = []; // looked up only

    public IReadOnlyCollection<T> With(KeyValuePair<string, string> label) =>
        byLabel.TryGetValue((label.Key, label.Value), out var items) ? items : [];

    public void Add(KeyValuePair<string, string> label, T item)
    {
        if (!byLabel.TryGetValue((label.Key, label.Value), out var items)) byLabel.Add((label.Key, label.Value), items = []);
        items.Add(item);
    }

    public void Remove(KeyValuePair<string, string> label, T item)
    {
        var items = byLabel[(label.Key, label.Value)];
        items.Remove(item);
        if (items.Count == 0) byLabel.Remove((label.Key, label.Value));
    }
}
