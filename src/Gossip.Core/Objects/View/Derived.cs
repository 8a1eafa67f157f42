namespace Gossip.Core.View;

/// <summary>
/// Defines an immutable value that follows from a view's objects or pods, such as an index or sums. Declare it once, in a static field,
/// and pass it to <c>Get</c> of a view's index. What an item contributes must depend on nothing but that item.
/// </summary>
abstract class Derived<TItem, TValue>
    where TItem : class
    where TValue : class
{
    public abstract TValue Empty { get; }

    /// <summary>An item that has changed is in both lists.</summary>
    public abstract TValue Update(TValue value, List<TItem> removed, List<TItem> added);
}

/// <summary>A sorted list of the items' entries. It stays the same instance while no item with entries changes.</summary>
/// <param name="order">It must tell apart the entries of different items.</param>
sealed class DerivedIndex<TItem, TEntry>(Func<TItem, IEnumerable<TEntry>> entriesOf, Comparison<TEntry> order)
    : Derived<TItem, SortedChunks<TEntry>>
    where TItem : class
    where TEntry : class
{
    public override SortedChunks<TEntry> Empty { get; } = new(order);

    public override SortedChunks<TEntry> Update(SortedChunks<TEntry> value, List<TItem> removed, List<TItem> added) =>
        value.With(removed.SelectMany(entriesOf), added.SelectMany(entriesOf));
}

/// <summary>The totals of the items' amounts.</summary>
sealed class DerivedSums<TItem>(Func<TItem, IEnumerable<Amount>> amountsOf) : Derived<TItem, Sums>
    where TItem : class
{
    public override Sums Empty => Sums.Empty;

    public override Sums Update(Sums value, List<TItem> removed, List<TItem> added) =>
        value.With(removed.SelectMany(amountsOf), added.SelectMany(amountsOf));
}
