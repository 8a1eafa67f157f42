using Gossip.Core.Ports;
using Gossip.Core.View;

namespace Gossip.Node.Streams;

/// <summary>Which of a pod's containers a request means.</summary>
static class ContainerChoice
{
    /// <summary>Like kubectl: which container is meant when there are several.</summary>
    const string DefaultContainer = "kubectl.kubernetes.io/default-container";

    /// <summary>The one that was named, or the only one, or the one that the manifest calls its default.</summary>
    public static string Of(PodView pod, string? named)
    {
        var all = pod.Template.AllContainers.Select(container => container.Name);
        if (!string.IsNullOrEmpty(named))
            return pod.Template.Find(named) is not null ? named
                : throw new PodAccessException($"pod {pod.Name} has no container {named}; it has: {string.Join(", ", all)}");
        if (pod.Template.Annotations[DefaultContainer] is { } preferred && pod.Template.Find(preferred) is not null) return preferred;
        return pod.Template.Containers is [var only] ? only.Name
            : throw new PodAccessException(
                $"pod {pod.Name} has {pod.Template.Containers.Length} containers: choose one with -c: {string.Join(", ", all)}");
    }
}
