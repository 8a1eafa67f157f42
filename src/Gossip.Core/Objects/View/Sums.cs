namespace Gossip.Core.View;

/// <summary>A number under a key of three parts, such as a namespace, a kind and a resource.</summary>
/// <param name="Value">No sum of longs overflows it, so whatever was added can be subtracted again.</param>
sealed record Amount(string Scope, string Group, string Name, Int128 Value);

/// <summary>Totals by key, in ordinal order. A total of zero is left out. Immutable.</summary>
sealed class Sums
{
    public static readonly Sums Empty = new(new SortedChunks<Amount>(ByKey));

    readonly SortedChunks<Amount> totals;

    Sums(SortedChunks<Amount> totals) => this.totals = totals;

    public static int ByGroup(Amount one, Amount other) =>
        string.CompareOrdinal(one.Scope, other.Scope) is not 0 and var order ? order : string.CompareOrdinal(one.Group, other.Group);

    public IEnumerable<Amount> In(string scope) => totals.Range(scope, static (total, key) => string.CompareOrdinal(total.Scope, key));

    public IEnumerable<Amount> InGroupOf(Amount amount) => totals.Range(amount, ByGroup);

    public Sums With(IEnumerable<Amount> subtracted, IEnumerable<Amount> added)
    {
        List<Amount> gone = [], changed = [];
        var changes = added.Concat(subtracted.Select(amount => amount with { Value = -amount.Value }));
        foreach (var alike in changes.GroupBy(amount => amount with { Value = 0 }))
        {
            Int128 change = 0;
            foreach (var amount in alike) change += amount.Value;
            if (change == 0) continue;
            var total = change + (totals.Find(alike.Key, ByKey) ?? alike.Key).Value;
            (total == 0 ? gone : changed).Add(alike.Key with { Value = total });
        }
        return gone.Count + changed.Count == 0 ? this : new(totals.With(gone, changed));
    }

    static int ByKey(Amount one, Amount other) =>
        ByGroup(one, other) is not 0 and var order ? order : string.CompareOrdinal(one.Name, other.Name);
}
