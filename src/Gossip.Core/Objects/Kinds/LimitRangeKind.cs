namespace Gossip.Core.Kinds;

/// <summary>What one container, pod or claim of a namespace may request, and what a container gets by default.</summary>
sealed class LimitRangeKind : ObjectKind
{
    public const string Kind = "LimitRange";
}
