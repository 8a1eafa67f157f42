using System.Numerics;
using System.Runtime.CompilerServices;
using Gossip.Kubernetes.Cel.Values;

namespace Gossip.Kubernetes.Cel.Libraries;

/// <summary>Arithmetic, comparisons, <c>in</c> and <c>size</c>.</summary>
static class Operators
{
    /// <summary>The types that have an order.</summary>
    public static readonly string[] Ordered = ["int", "uint", "double", "bool", "string", "bytes", "duration", "timestamp"];

    public static void AddTo(Functions table)
    {
        table.Add("!_(bool) bool", a => !a.Get<bool>(0));
        table.Add("-_(int) int", a => checked(-a.Int(0)));
        table.Add("-_(double) double", a => -a.Get<double>(0));
        table.Add("_==_(A,A) bool", a => Equality.Holds(a[0], a[1], a.Meter));
        table.Add("_!=_(A,A) bool", a => !Equality.Holds(a[0], a[1], a.Meter));
        table.Add("@in(A,list:A) bool", a => Equality.Contains(a.List(1), a[0], a.Meter));
        table.Add("@in(A,map:A:B) bool", a => a.Get<CelMap>(1).Find(a[0]) is not null);
        AddArithmetic<long>(table, "int");
        AddArithmetic<ulong>(table, "uint");
        AddArithmetic<double>(table, "double");
        table.Add("_+_(string,string) string", a => a.Text(0) + a.Text(1));
        table.Add("_+_(bytes,bytes) bytes", a => (byte[])[.. a.Get<byte[]>(0), .. a.Get<byte[]>(1)]);
        table.Add("_+_(list:A,list:A) list:A", a => Concat(a.List(0), a.List(1), a.Meter));
        var numbers = Ordered[..3];
        foreach (var left in Ordered)
            foreach (var right in numbers.Contains(left) ? numbers : [left])
            {
                table.Add($"_<_({left},{right}) bool", a => Compare(a[0], a[1]) < 0);
                table.Add($"_<=_({left},{right}) bool", a => Compare(a[0], a[1]) <= 0);
                table.Add($"_>_({left},{right}) bool", a => Compare(a[0], a[1]) > 0);
                table.Add($"_>=_({left},{right}) bool", a => Compare(a[0], a[1]) >= 0);
            }
        foreach (var type in (string[])["string", "list:A", "map:A:B", "bytes"])
        {
            table.Add($"size({type}) int", a => Size(a[0]));
            table.Add($"{type} size() int", a => Size(a[0]));
        }
    }

    public static int Compare(object left, object right) => (left, right) switch
    {
        (long or ulong or double, long or ulong or double) =>
            Equality.CompareNumbers(left, right) ?? throw new CelException("NaN values cannot be ordered"),
        (string one, string other) => CodePoints.Compare(one, other),
        (byte[] one, byte[] other) => one.AsSpan().SequenceCompareTo(other),
        (IComparable one, _) when left.GetType() == right.GetType() => one.CompareTo(right),
        _ => throw new CelException(CelError.NoOverload.Message),
    };

    static void AddArithmetic<T>(Functions table, string type) where T : INumber<T>
    {
        var signature = $"({type},{type}) {type}";
        table.Add($"_+_{signature}", a => checked(a.Get<T>(0) + a.Get<T>(1)));
        table.Add($"_-_{signature}", a => checked(a.Get<T>(0) - a.Get<T>(1)));
        table.Add($"_*_{signature}", a => checked(a.Get<T>(0) * a.Get<T>(1)));
        table.Add($"_/_{signature}", a => a[1] is 0L or 0UL ? new CelError("division by zero") : a.Get<T>(0) / a.Get<T>(1));
        if (type != "double")
            table.Add($"_%_{signature}", a => a[1] is 0L or 0UL ? new CelError("modulus by zero") : a.Get<T>(0) % a.Get<T>(1));
    }

    static long Size(object value) => value switch
    {
        string text => CodePoints.Count(text),
        byte[] bytes => bytes.Length,
        CelList list => list.Count,
        _ => ((CelMap)value).Count,
    };

    /// <summary>Adding to a set is a union. Adding to a list of type map replaces the items that have the same keys.</summary>
    static CelList Concat(CelList left, CelList right, Meter meter)
    {
        if (left.MapKeys is null) return Chain(left, right, meter);
        var merged = new OrderedDictionary<object, object>(Equality.Identity(left.MapKeys, meter));
        foreach (var item in left.Items.Concat(right.Items)) merged[item] = item;
        return new([.. merged.Values]) { MapKeys = left.MapKeys };
    }

    /// <summary>Copies nothing, because Kubernetes charges only one step for it.</summary>
    static CelList Chain(CelList left, CelList right, Meter meter) => new(checked(left.Count + right.Count), at =>
    {
        meter.Check();
        RuntimeHelpers.EnsureSufficientExecutionStack();
        return at < left.Count ? left[at] : right[at - left.Count];
    });
}
