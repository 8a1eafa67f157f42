namespace Gossip.Core.Kinds;

/// <summary>Scales a workload by what its pods use.</summary>
sealed class HorizontalPodAutoscalerKind : ObjectKind
{
    public const string Kind = "HorizontalPodAutoscaler";
}
