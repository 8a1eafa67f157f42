namespace Gossip.Core.Templates;

/// <summary>
/// A pod's consent to a taint. An empty key with <see cref="Exists"/> tolerates every taint; no effect, every effect.
/// </summary>
/// <param name="Exists">True for operator Exists, false for Equal.</param>
readonly record struct Toleration(string Key, bool Exists, string Value, TaintEffect? Effect)
{
    /// <summary>For how long a taint of NoExecute is tolerated; null for ever. Zero or less is not at all.</summary>
    public TimeSpan? For { get; init; }

    /// <summary>Whether this tolerates the taint.</summary>
    public bool Tolerates(in Taint taint) =>
        (Effect is null || Effect == taint.Effect)
        && (Key.Length == 0 ? Exists : string.Equals(Key, taint.Key, StringComparison.Ordinal))
        && (Exists || string.Equals(Value, taint.Value, StringComparison.Ordinal));
}
