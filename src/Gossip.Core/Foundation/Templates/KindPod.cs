namespace Gossip.Core.Templates;

/// <summary>The label and annotations of a bare Pod that a host app has started with <c>IGossipPods</c>.</summary>
static class KindPod
{
    public const string Namespace = "default";
    public const string KindLabel = "gossip.dev/kind";

    /// <summary>A warm pod has none.</summary>
    public const string IdAnnotation = "gossip.dev/id";

    /// <summary>As JSON.</summary>
    public const string ArgumentAnnotation = "gossip.dev/argument";

    /// <summary>On a warm pod: the hash of the pool's template that it was made from.</summary>
    public const string PoolAnnotation = "gossip.dev/pool";

    /// <summary>How long after its end a bare Pod is deleted.</summary>
    public const string KeepForAnnotation = "gossip.dev/keep-for";

    /// <summary>With <c>"true"</c>, a bare Pod that never restarts gets another run when its node is lost.</summary>
    public const string RunAgainAnnotation = "gossip.dev/run-again";

    /// <summary>A pod's name is also its host name: 63 characters, less two separators and the hash of its id.</summary>
    public const int MaxKindLength = 40;

    public const int MaxIdBytes = 1024;
    public const int MaxArgumentBytes = 16 << 10;

    public static string? KindOf(PodTemplate pod) => pod.Labels[KindLabel];

    public static bool IsWarm(PodTemplate pod) => pod.Annotations[PoolAnnotation] is not null;
}
