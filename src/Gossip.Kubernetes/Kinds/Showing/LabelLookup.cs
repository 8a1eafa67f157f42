using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Core.View;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <summary>An index of objects or pods by label, so that a list with a selector reads only what it may match.</summary>
/// <param name="labelsOf">Every label that an item may be shown with; null if that is unknown, which makes it a candidate always.</param>
/// <param name="order">Within a kind, it must go by namespace first.</param>
sealed class LabelLookup<T>(Func<T, ObjectName> nameOf, Func<T, IEnumerable<KeyValuePair<string, string>>?> labelsOf, Comparison<T> order)
    where T : class
{
    /// <param name="Namespace">In a query, empty for all.</param>
    public record Label(string Kind, string Key, string Value, string Namespace);

    public sealed record Posting(string Kind, string Key, string Value, string Namespace, T Item) : Label(Kind, Key, Value, Namespace);

    readonly Comparer<T> comparer = Comparer<T>.Create(order);

    readonly DerivedIndex<T, Posting> index = new(
        item => (labelsOf(item) ?? [new("", "")])
            .Select(label => new Posting(nameOf(item).Kind, label.Key, label.Value, nameOf(item).Namespace, item)),
        (one, other) => CompareLabel(one, other) is not 0 and var byLabel ? byLabel : order(one.Item, other.Item));

    /// <summary>The items that meet the selector's rarest equality or <c>in</c>, in order. Null if it has none.</summary>
    /// <param name="get">The <c>Get</c> of a view's index.</param>
    /// <param name="namespace">Empty for all.</param>
    public IEnumerable<T>? Candidates(
        Func<Derived<T, SortedChunks<Posting>>, SortedChunks<Posting>> get, string kind, string @namespace, Selector selector)
    {
        List<Label[]> terms = [];
        foreach (var pair in selector.Pairs) terms.Add([new(kind, pair.Key, pair.Value, @namespace)]);
        foreach (var term in selector.Terms)
            if (term.Operator == SelectorOperator.In)
                terms.Add([.. term.Values.Distinct().Select(value => new Label(kind, term.Key, value, @namespace))]);
        if (terms.Count == 0) return null;
        var postings = get(index);
        var rarest = terms.MinBy(term => term.Sum(label => postings.CountIn(label, Compare)))!;
        var used = rarest.Append(new(kind, "", "", @namespace)).Where(label => postings.Find(label, Compare) is not null).ToList();
        var items = used.SelectMany(label => postings.Range(label, Compare)).Select(posting => posting.Item);
        return used.Count > 1 ? items.Order(comparer) : items;
    }

    static int Compare(Label one, Label query) => CompareLabel(one, query) is not 0 and var byLabel ? byLabel
        : query.Namespace.Length == 0 ? 0 : string.CompareOrdinal(one.Namespace, query.Namespace);

    static int CompareLabel(Label one, Label other) => string.CompareOrdinal(one.Kind, other.Kind) is not 0 and var byKind ? byKind
        : string.CompareOrdinal(one.Key, other.Key) is not 0 and var byKey ? byKey : string.CompareOrdinal(one.Value, other.Value);
}
