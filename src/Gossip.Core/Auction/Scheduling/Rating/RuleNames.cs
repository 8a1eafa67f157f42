using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Templates;

namespace Gossip.Core.Scheduling;

/// <summary>
/// Bid rules are named after their kind of pods, or the image of their instances. A node gossips its names as a Bloom filter of 16 bits.
/// A false match only invites more nodes.
/// </summary>
static class RuleNames
{
    /// <summary>Set by a node with filters or scores, which judge every pod.</summary>
    public const ushort AllPods = 1;

    const int NameBits = 15;

    /// <summary>Null for a pod that cannot have bid rules.</summary>
    public static string? Of(Slot slot)
    {
        if (slot.Instance is not null) return InstanceSetKind.ImageOf(slot.Workload.Name);
        return PodKind.IsOf(slot.Workload) && slot.Workload.Namespace == KindPod.Namespace ? KindPod.KindOf(slot.Template) : null;
    }

    public static ushort BitOf(string name) => (ushort)(2 << (int)(StableHash.Of(name) % NameBits));

    /// <summary>A node with any of these bits may rate the pod.</summary>
    public static ushort BitsOf(Slot slot) => Of(slot) is { } name ? (ushort)(AllPods | BitOf(name)) : AllPods;
}
