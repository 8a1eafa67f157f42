namespace Gossip.Kubernetes.Cel.Values;

/// <summary>A type, for the checker and as a value. The type of a value has no parameters and is one of the instances here.</summary>
sealed class CelType(string name, params CelType[] parameters) : ICelValue
{
    public static readonly CelType Dyn = new("dyn"), Null = new("null_type"), Bool = new("bool"), Int = new("int"), Uint = new("uint"),
        Double = new("double"), String = new("string"), Bytes = new("bytes"), List = new("list"), Map = new("map"),
        Optional = new("optional_type"), OfTypes = new("type"), Duration = new("google.protobuf.Duration"),
        Timestamp = new("google.protobuf.Timestamp"), Url = new("kubernetes.URL"), Quantity = new("kubernetes.Quantity"),
        Ip = new("net.IP"), Cidr = new("net.CIDR"), Format = new("kubernetes.NamedFormat");

    static readonly Dictionary<string, CelType> ByName = new[]
    {
        Null, Bool, Int, Uint, Double, String, Bytes, List, Map, Optional, OfTypes, Duration, Timestamp, Url, Quantity, Ip, Cidr, Format,
    }.ToDictionary(type => type.Name);

    public string Name => name;

    public CelType[] Parameters => parameters;

    /// <summary>Of an object; null for any other type.</summary>
    public IReadOnlyDictionary<string, CelType>? Fields { get; init; }

    /// <summary>A or B in a signature.</summary>
    public bool IsVariable => name.Length == 1;

    public CelType Type => OfTypes;

    /// <summary>The type that a name in an expression stands for.</summary>
    public static CelType? Named(string name) => ByName.GetValueOrDefault(name);

    public static CelType Of(object value) => value switch
    {
        string => String,
        bool => Bool,
        long => Int,
        ulong => Uint,
        double => Double,
        byte[] => Bytes,
        _ => ((ICelValue)value).Type,
    };

    public CelType With(params CelType[] arguments) => new(name, arguments);

    public bool Is(CelType other) => name == other.Name;

    /// <summary>The type that covers both; null if they do not go together.</summary>
    public CelType? Join(CelType other)
    {
        if (Is(Dyn) || other.Is(Null)) return this;
        if (other.Is(Dyn) || Is(Null)) return other;
        if (!Is(other)) return null;
        if (parameters.Length == 0) return Fields == other.Fields ? this : Dyn;
        var joined = parameters.Zip(other.Parameters, (one, two) => one.Join(two)).OfType<CelType>().ToArray();
        return joined.Length == parameters.Length ? With(joined) : null;
    }

    /// <summary>As in the checker's errors.</summary>
    public override string ToString() =>
        this == Duration ? "duration"
        : this == Timestamp ? "timestamp"
        : parameters.Length == 0 ? name
        : $"{name}({string.Join(", ", parameters.AsEnumerable())})";
}
