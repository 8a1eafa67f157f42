using Gossip.Kubernetes.Cel.Values;

namespace Gossip.Kubernetes.Cel.Libraries;

/// <summary>Optional values.</summary>
static class Optionals
{
    public static void AddTo(Functions table)
    {
        table.Add("optional.none() optional:dyn", _ => CelOptional.None);
        table.Add("optional.of(A) optional:A", a => new CelOptional(a[0]));
        table.Add("optional.ofNonZeroValue(A) optional:A", a => IsZero(a[0]) ? CelOptional.None : new CelOptional(a[0]));
        table.Add("optional:A hasValue() bool", a => a.Get<CelOptional>(0).Value is not null);
        table.Add("optional:A value() A", a => a.Get<CelOptional>(0).Value ?? new CelError("optional.none() dereference"));
        // The evaluator calls these two only for an optional without a value.
        table.Add("optional:A or(optional:A) optional:A", a => a[1]);
        table.Add("optional:A orValue(A) A", a => a[1]);
    }

    static bool IsZero(object value) => value is CelNull or false or 0L or 0UL or 0.0 or "" or byte[] { Length: 0 }
        or CelList { Count: 0 } or CelMap { Count: 0 } or CelDuration { Nanoseconds: 0 };
}
