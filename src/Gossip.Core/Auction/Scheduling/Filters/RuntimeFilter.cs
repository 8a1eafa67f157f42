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
        if (node.Runtimes.IsDefaultOrEmpty || !node.Runtimes.Contains(pod.RuntimeClass)) return Missing(pod, node);
        return !string.Equals(pod.RuntimeClass, RuntimeNames.InProcess, StringComparison.Ordinal)
            || HostedWorkloads.Has(node.Runtimes, ImageOf(pod))
            ? FilterVerdict.Yes
            : FilterVerdict.No(
                $"no in-process workload {ImageOf(pod)} in its host app", $"have no in-process workload {ImageOf(pod)} in their host app");
    }

    static FilterVerdict Missing(PodTemplate pod, in NodeFacts node)
    {
        var runtimes = node.Runtimes.IsDefault ? [] : node.Runtimes;
        var has = string.Join(", ", runtimes.Where(runtime => !HostedWorkloads.IsEntry(runtime)).DefaultIfEmpty("none"));
        var reason = $"no runtime for image {ImageOf(pod)} (needs {pod.RuntimeClass}; has {has})";
        var cause = $"have no runtime {pod.RuntimeClass}";
        if (OptionFor(pod.RuntimeClass) is not { } option) return FilterVerdict.No(reason, cause);

        // Nodes are counted by their cause, so only the pod may change its words.
        var remedy = $"a host app needs {option}";
        if (KindPod.KindOf(pod) is not null) return FilterVerdict.No($"{reason}: {remedy}", $"{cause} ({remedy})");
        var isHostApp = runtimes.Any(HostedWorkloads.IsEntry);
        return FilterVerdict.No(isHostApp ? $"{reason}: {remedy}" : reason, cause);
    }

    /// <summary>What gives a host app the runtime. It has no comma, because a shortened reason ends at one.</summary>
    static string? OptionFor(string runtime) => runtime switch
    {
        RuntimeNames.Process => "RunProcesses = true",
        RuntimeNames.Containers => "the option Docker or Podman or UseOciRuntime()",
        RuntimeNames.Docker => "the option Docker",
        RuntimeNames.Podman => "the option Podman",
        RuntimeNames.Oci => "UseOciRuntime()",
        _ => null,
    };

    static string ImageOf(PodTemplate pod) => pod.Containers.IsDefaultOrEmpty ? "" : pod.Containers[0].Image;
}
