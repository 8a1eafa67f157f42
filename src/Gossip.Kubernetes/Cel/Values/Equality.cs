using System.Runtime.CompilerServices;

namespace Gossip.Kubernetes.Cel.Values;

/// <summary>CEL's <c>==</c>. Numbers of different types may be equal.</summary>
static class Equality
{
    public static bool Holds(object left, object right, Meter meter)
    {
        meter.Check();
        if (left is not ICelValue) return Compare(left, right, meter);
        RuntimeHelpers.EnsureSufficientExecutionStack();
        var held = meter.Held;
        var holds = Compare(left, right, meter);
        meter.ReleaseTo(held);
        return holds;
    }

    static bool Compare(object left, object right, Meter meter)
    {
        switch (left, right)
        {
            case (string one, string other):
                return one == other;
            case (byte[] one, byte[] other):
                return one.AsSpan().SequenceEqual(other);
            case (long or ulong or double, long or ulong or double):
                return CompareNumbers(left, right) == 0;
            case (CelList one, CelList other):
                return one.Count == other.Count && HaveSameItems(one, other, meter);
            case (CelMap one, CelMap other):
                return one.Count == other.Count && HaveSameEntries(one, other, meter);
            case (CelOptional { Value: { } one }, CelOptional { Value: { } other }):
                return Holds(one, other, meter);
            default:
                return (left as CelError ?? right as CelError) is { } error ? throw new CelException(error.Message) : left.Equals(right);
        }
    }

    public static bool Contains(CelList list, object wanted, Meter meter)
    {
        const int Short = 256;
        meter.Check();
        for (var at = 0; at < list.Count; at++)
        {
            // The usual items take less time to compare than the meter takes to check.
            var isSame = (wanted, list[at]) switch
            {
                (long one, long other) => one == other,
                (string { Length: < Short } one, string other) => one == other,
                var (one, other) => Holds(one, other, meter),
            };
            if (isSame) return true;
        }
        return false;
    }

    /// <summary>Null if one is NaN.</summary>
    public static int? CompareNumbers(object left, object right)
    {
        if (left is not double && right is not double) return Whole(left).CompareTo(Whole(right));
        return double.IsNaN(Real(left)) || double.IsNaN(Real(right)) ? null : Real(left).CompareTo(Real(right));

        static Int128 Whole(object number) => number is long signed ? signed : (Int128)(ulong)number;
    }

    public static double Real(object number) => number switch { long signed => signed, ulong unsigned => unsigned, _ => (double)number };

    /// <summary>One form for all numbers that are equal, for hashing.</summary>
    public static object Normalize(object value) => value switch
    {
        ulong unsigned and <= long.MaxValue => (long)unsigned,
        double real and >= long.MinValue and < long.MaxValue when double.IsInteger(real) => (long)real,
        double real and > 0 and < ulong.MaxValue when double.IsInteger(real) => (ulong)real,
        _ => value,
    };

    /// <summary>Compares the items of a set by value, and those of a list of type map by their keys.</summary>
    public static IEqualityComparer<object> Identity(string[] mapKeys, Meter meter)
    {
        return new ItemComparer(
            (one, other) => Parts(one).Zip(Parts(other)).All(pair => Holds(pair.First, pair.Second, meter)),
            item => Parts(item).Aggregate(0, (hash, part) => HashCode.Combine(hash, Hash(part))));

        IEnumerable<object> Parts(object item) =>
            mapKeys.Length == 0 ? [item] : mapKeys.Select(key => (item as CelMap)?.Find(key) ?? CelNull.Value);

        int Hash(object part)
        {
            meter.Check();
            return part is string or long or ulong or double ? Normalize(part).GetHashCode() : 0;
        }
    }

    static bool HaveSameEntries(CelMap one, CelMap other, Meter meter)
    {
        foreach (var key in one.Keys)
            if (other.Find(key) is not { } value || !Holds(one.Find(key)!, value, meter)) return false;
        return true;
    }

    static bool HaveSameItems(CelList one, CelList other, Meter meter)
    {
        if (one.MapKeys is not null) return HaveSameMembers(one, other, meter);
        for (var at = 0; at < one.Count; at++)
            if (!Holds(one[at], other[at], meter)) return false;
        return true;
    }

    static bool HaveSameMembers(CelList one, CelList other, Meter meter)
    {
        var items = one.Items.ToHashSet(Identity(one.MapKeys!, meter));
        return other.Items.All(item => items.TryGetValue(item, out var same) && Holds(same, item, meter));
    }

    /// <summary><c>EqualityComparer.Create</c> would add over 1 MB of type tables to every native node.</summary>
    sealed class ItemComparer(Func<object, object, bool> equals, Func<object, int> hash) : IEqualityComparer<object>
    {
        public new bool Equals(object? x, object? y) => equals(x!, y!);

        public int GetHashCode(object obj) => hash(obj);
    }
}
