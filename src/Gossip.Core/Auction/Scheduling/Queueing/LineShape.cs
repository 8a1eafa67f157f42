using Gossip.Core.Tables;
using Gossip.Core.Templates;

namespace Gossip.Core.Scheduling;

/// <summary>All that the built-in filters read of a pod. Pods of one shape fit on the same nodes.</summary>
/// <param name="Constraints">Its runtime, required node affinity and tolerations.</param>
sealed record LineShape(string Namespace, int Priority, Resources Requests, Labels NodeSelector, string Constraints)
{
    /// <summary>Null for a pod whose fit depends on more, such as on its volumes or on other pods, or that may evict.</summary>
    public static LineShape? Of(Slot slot, SlotTable slots)
    {
        var pod = slot.Template;
        var priority = slots.PriorityOf(slot);
        var isOnItsOwn = slot is { Home: null, Claims: null, Wake: null, Gang: null, Rules: null };
        var isPlain = pod is { Device: null, NamesNode: false, HostPorts.IsDefaultOrEmpty: true };
        var mayEvict = slots.LeastPriority < priority && slots.MayPreempt(slot);
        if (!isOnItsOwn || !isPlain || mayEvict) return null;

        var code = pod.RuntimeClass == RuntimeNames.InProcess ? pod.Containers[0].Image : "";
        var affinity = pod.NodeAffinity.Required.IsDefault ? "any" : string.Join(" or ", pod.NodeAffinity.Required);
        var tolerations = pod.Tolerations.IsDefault ? "" : string.Join(',', pod.Tolerations);
        return new LineShape(
            slot.Workload.Namespace, priority, pod.Requests, pod.NodeSelector, $"{pod.RuntimeClass}\n{code}\n{affinity}\n{tolerations}");
    }
}
