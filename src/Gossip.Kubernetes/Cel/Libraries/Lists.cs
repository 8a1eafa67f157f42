using Gossip.Kubernetes.Cel.Values;

namespace Gossip.Kubernetes.Cel.Libraries;

/// <summary>Kubernetes' list library, and the sets extension.</summary>
static class Lists
{
    public static void AddTo(Functions table)
    {
        // Only the checker tells lists apart by their items, so each body serves them all.
        foreach (var type in Operators.Ordered)
        {
            table.Add($"list:{type} isSorted() bool", a => Items(a).Zip(Items(a).Skip(1), Operators.Compare).All(order => order <= 0));
            table.Add($"list:{type} min() {type}", a => Extreme(a, "min", -1));
            table.Add($"list:{type} max() {type}", a => Extreme(a, "max", 1));
        }
        foreach (var (type, zero) in ((string, object)[])[("int", 0L), ("uint", 0UL), ("double", 0.0), ("duration", new CelDuration(0))])
            table.Add($"list:{type} sum() {type}", a => Items(a).DefaultIfEmpty(zero).Aggregate(Add));
        table.Add("list:A indexOf(A) int", a => IndexOf(a, Enumerable.Range(0, a.List(0).Count)));
        table.Add("list:A lastIndexOf(A) int", a =>
            IndexOf(a, Enumerable.Range(1, a.List(0).Count).Select(back => a.List(0).Count - back)));
        table.Add("sets.contains(list:A,list:A) bool", a => a.List(1).Items.All(IsIn(a, 0)));
        table.Add("sets.intersects(list:A,list:A) bool", a => a.List(1).Items.Any(IsIn(a, 0)));
        table.Add("sets.equivalent(list:A,list:A) bool", a => a.List(1).Items.All(IsIn(a, 0)) && a.List(0).Items.All(IsIn(a, 1)));
    }

    static IEnumerable<object> Items(Arguments a)
    {
        foreach (var item in a.List(0).Items)
        {
            a.Meter.Check();
            yield return item;
        }
    }

    static object Extreme(Arguments a, string name, int direction) => a.List(0).Count == 0
        ? new CelError($"{name} called on empty list")
        : Items(a).Aggregate((best, item) => Math.Sign(Operators.Compare(item, best)) == direction ? item : best);

    static object Add(object left, object right) => (left, right) switch
    {
        (long one, long other) => checked(one + other),
        (ulong one, ulong other) => checked(one + other),
        (double one, double other) => one + other,
        (CelDuration one, CelDuration other) => new CelDuration(checked(one.Nanoseconds + other.Nanoseconds)),
        _ => throw new CelException(CelError.NoOverload.Message),
    };

    static long IndexOf(Arguments a, IEnumerable<int> order) =>
        order.FirstOrDefault(at => Equality.Holds(a.List(0)[at], a[1], a.Meter), -1);

    static Func<object, bool> IsIn(Arguments a, int list) => wanted => Equality.Contains(a.List(list), wanted, a.Meter);
}
