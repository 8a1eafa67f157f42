using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Cel.Values;

/// <summary>A value that is not a bool, long, ulong, double, string or byte array. Those stand for themselves.</summary>
interface ICelValue
{
    CelType Type { get; }
}

sealed class CelNull : ICelValue
{
    public static readonly CelNull Value = new();

    public CelType Type => CelType.Null;
}

/// <param name="Value">Null if there is none.</param>
sealed record CelOptional(object? Value) : ICelValue
{
    /// <summary>Hashing and unwrapping recurse through nested optionals.</summary>
    const int MaxDepth = 250;

    readonly int depth = Value is not CelOptional inner ? 0 : inner.depth < MaxDepth ? inner.depth + 1 : throw new LimitExceededException();

    public static readonly CelOptional None = new(Value: null);

    public CelType Type => CelType.Optional;
}

/// <summary>A result and not an exception, because <c>true || error</c> is true.</summary>
sealed record CelError(string Message)
{
    public static readonly CelError NoOverload = new("no such overload");

    /// <summary>Short, although it may quote a value of any length.</summary>
    public string Message { get; } = Names.Shorten(Message, 1_000);
}

/// <summary>How a function fails. The evaluator turns it into a <see cref="CelError"/>.</summary>
sealed class CelException(string message) : Exception(message);
