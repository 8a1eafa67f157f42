using Gossip.Kubernetes.Cel.Libraries;
using Gossip.Kubernetes.Cel.Values;

namespace Gossip.Kubernetes.Cel;

/// <param name="Parameters">A receiver is the first.</param>
sealed record Overload(bool HasReceiver, CelType[] Parameters, CelType Result, Func<Arguments, object> Invoke);

/// <summary>What a function is called with. The values have the types of its signature, except for the items of lists and maps.</summary>
readonly record struct Arguments(object[] Values, Meter Meter)
{
    public object this[int at] => Values[at];

    public T Get<T>(int at) => (T)Values[at];

    public string Text(int at) => (string)Values[at];

    public long Int(int at) => (long)Values[at];

    public CelList List(int at) => (CelList)Values[at];
}

/// <summary>Every operator and function. The checker and the evaluator use the same signatures.</summary>
sealed class Functions
{
    /// <summary>Lazy, so that a node without expressions does not pay for it.</summary>
    static readonly Lazy<Dictionary<string, Overload[]>> All = new(() =>
    {
        var table = new Functions();
        Operators.AddTo(table);
        Conversions.AddTo(table);
        Times.AddTo(table);
        Optionals.AddTo(table);
        Strings.AddTo(table);
        StringFormat.AddTo(table);
        Lists.AddTo(table);
        Regexes.AddTo(table);
        Urls.AddTo(table);
        Quantities.AddTo(table);
        Addresses.AddTo(table);
        NamedFormats.AddTo(table);
        Authorization.AddTo(table);
        return table.overloads;
    });

    readonly Dictionary<string, Overload[]> overloads = [];

    /// <summary>Empty for an unknown name.</summary>
    public static Overload[] Find(string name) => All.Value.GetValueOrDefault(name, []);

    /// <param name="signature">
    /// An optional receiver, the call and the result, such as <c>list:A indexOf(A) int</c>. A type's parameters follow colons.
    /// </param>
    public void Add(string signature, Func<Arguments, object> invoke)
    {
        var words = signature.Split(' ');
        var call = words[^2].Split(['(', ',', ')'], StringSplitOptions.RemoveEmptyEntries);
        CelType[] parameters = [.. words[..^2].Concat(call[1..]).Select(TypeOf)];
        overloads[call[0]] = [.. overloads.GetValueOrDefault(call[0], []), new(words.Length == 3, parameters, TypeOf(words[^1]), invoke)];
    }

    static CelType TypeOf(string text) => text.Split(':', text.StartsWith("map:", StringComparison.Ordinal) ? 3 : 2) switch
    {
        ["optional", var value] => CelType.Optional.With(TypeOf(value)),
        [var name, _, ..] parts => new(name, [.. parts[1..].Select(TypeOf)]),
        ["dyn"] => CelType.Dyn,
        ["duration"] => CelType.Duration,
        ["timestamp"] => CelType.Timestamp,
        _ => CelType.Named(text) ?? new(text),
    };
}
