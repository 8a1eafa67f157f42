namespace Gossip;

/// <summary>What a taint does to pods that do not tolerate it.</summary>
public enum TaintEffect : byte
{
    /// <summary>They are not placed there.</summary>
    NoSchedule,

    /// <summary>Other nodes are better.</summary>
    PreferNoSchedule,

    /// <summary>They are not placed there, and those that run there are evicted.</summary>
    NoExecute,
}

/// <summary>A mark on a node that keeps pods away.</summary>
public readonly record struct Taint(string Key, string Value, TaintEffect Effect)
{
    /// <summary>What Kubernetes knows a cordoned node by.</summary>
    public static readonly Taint Cordon = new("node.kubernetes.io/unschedulable", "", TaintEffect.NoSchedule);

    /// <inheritdoc/>
    public override string ToString() => Value.Length == 0 ? $"{Key}:{Effect}" : $"{Key}={Value}:{Effect}";
}
