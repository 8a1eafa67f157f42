namespace Gossip.Kubernetes.Cel.Values;

/// <summary>A map, or an object with fields.</summary>
abstract class CelMap : ICelValue
{
    public CelType Type => CelType.Map;

    public abstract int Count { get; }

    public abstract IEnumerable<object> Keys { get; }

    /// <summary>Null if the key is absent.</summary>
    public abstract object? Find(object key);
}

/// <summary>A map that an expression builds. Equal numbers are the same key, whatever their types.</summary>
sealed class BuiltMap : CelMap
{
    readonly Dictionary<object, (object Key, object Value)> entries = [];

    public override int Count => entries.Count;

    public override IEnumerable<object> Keys => entries.Values.Select(entry => entry.Key);

    public override object? Find(object key) => entries.GetValueOrDefault(Equality.Normalize(key)).Value;

    /// <returns>Null if it was added.</returns>
    public CelError? Add(object key, object value) =>
        key is not (string or long or ulong or bool) ? new($"unsupported key type: {CelType.Of(key)}")
        : entries.TryAdd(Equality.Normalize(key), (key, value)) ? null
        : new($"insert failed: key {key} already exists");
}
