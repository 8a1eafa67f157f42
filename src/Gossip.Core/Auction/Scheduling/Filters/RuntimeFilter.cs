using Gossip.Core.Membership;
using Gossip.Core.Templates;

namespace Gossip.Core.Scheduling.Filters;

/// <summary>The node must advertise what runs the pod; for an in-process pod, the very workload that its image names.</summary>
sealed class RuntimeFilter : IFilter
{
    public string Name => "Runtime";

    public FilterVerdict Check(PodTemplate pod, in NodeFacts node)
    {
        if (!string.IsNullOrEmpty(node.LostRuntimes) && Capacity.IsAmong(node.LostRuntimes, pod.RuntimeClass))
            return FilterVerdict.No($"runtime {pod.RuntimeClass} is unavailable", $"have lost runtime {pod.RuntimeClass}");
        if (node.Runtimes.IsDefaultOrEmpty || !node.Runtimes.Contains(pod.RuntimeClass))
        {
            var has = node.Runtimes.IsDefaultOrEmpty ? "none" : string.Join(", ", node.Runtimes);
            return FilterVerdict.No(
                $"no runtime for image {ImageOf(pod)} (needs {pod.RuntimeClass}; has {has})", $"have no runtime {pod.RuntimeClass}");
        }
        return !string.Equals(pod.RuntimeClass, RuntimeNames.InProcess, StringComparison.Ordinal)
            || HostedWorkloads.Has(node.Runtimes, ImageOf(pod))
            ? FilterVerdict.Yes
            : FilterVerdict.No(
                $"no in-process workload {ImageOf(pod)} in its host app", $"have no in-process workload {ImageOf(pod)} in their host app");
    }

    static string ImageOf(PodTemplate pod) => pod.Containers.IsDefaultOrEmpty ? "" : pod.Containers[0].Image;
}
