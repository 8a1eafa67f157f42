using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Topology;
using Gossip.Core.Templates;

namespace Gossip.Core.Scheduling;

/// <summary>This node as filters and scores see it, from its own exact books.</summary>
sealed class OwnNode(NodeConfig config, SlotTable slots, PlacedPods placed, TypicalPods typical, OwnRoom room)
{
    static readonly Taint MemoryPressure = new("node.kubernetes.io/memory-pressure", "", TaintEffect.NoSchedule);

    public NodeId Id => config.Card.Id;

    /// <summary>What this node's engines have.</summary>
    public NodeImages Images { get; set; } = NodeImages.None;

    /// <inheritdoc cref="HostServing"/>
    public bool IsHostServing { get; set; } = true;

    /// <summary>The mean of its shares of CPU and memory, by weight.</summary>
    public int Fullness => (Load.Of(room.Books.Allocatable) - Load.Of(room.Books.Free) + room.Load.Now.Unrequested)
        .SharesOf(Load.Of(room.Books.Allocatable)).Mean;

    /// <summary>As in Kubernetes, memory pressure keeps away pods that request nothing. A host app's code has nowhere else to go.</summary>
    public bool LacksMemoryFor(PodTemplate pod) => MindsPressure(pod) && pod.IsBestEffort && pod.RuntimeClass != RuntimeNames.InProcess;

    /// <summary>Why any other node with room is better for the pod; null if there is no such reason.</summary>
    public string? WhyLastResort(Slot slot, Instant now) =>
        MindsPressure(slot.Template) ? "it is low on memory"
        : !IsHostServing && slot.Template.RuntimeClass == RuntimeNames.InProcess ? "its host app is still starting"
        : room.KeepsRestarting && slot.Template.RuntimeClass == RuntimeNames.InProcess ? "its host app keeps restarting"
        : WouldWaitForGuest(slot) ? "it is a guest and the pod would be down while it is off"
        : room.Failures.Against(slot.Id, now);

    /// <summary>A pod's own preference for nodes counts more.</summary>
    bool WouldWaitForGuest(Slot slot) => GuestRole.Is(config.Card) && slot.Template.NodeAffinity.Preferred.IsEmpty
        && (PodWork.LockOf(slot, slots.Objects) is not null || slot.Claims?.NeedsNewVolume(slot) == true || IsSingleReplica(slot));

    /// <summary>Jobs and instances do not count: they are the work that a guest is there for.</summary>
    bool IsSingleReplica(Slot slot) => slot is { Instance: null, Home: null, Template.RestartPolicy: PodRestartPolicy.Always }
        && slots.Objects.Find(slot.Id.Workload)?.Spec?.Keys.Count == 1;

    bool MindsPressure(PodTemplate pod) => room.Load.IsMemoryLow && !pod.Tolerates(MemoryPressure);

    /// <summary>As things are.</summary>
    public NodeFacts Facts(Slot slot) => Facts(slot, placed.Around(slot));

    /// <summary>
    /// The auctioneer alone limits the skew of a hard spread, because it counts the round's other awards. Only a node that chooses victims
    /// must count by itself.
    /// </summary>
    public NodeFacts FactsForAuction(Slot slot, bool mayEvict) =>
        Facts(slot, placed.Around(slot) with { IgnoresSkew = !mayEvict }) with
        {
            Free = mayEvict ? room.Books.Free : room.Jobs.FreeFor(slot),
        };

    NodeFacts Facts(Slot slot, in Surroundings around)
    {
        var settings = slots.SettingsOf(config.Card.Id);
        return new NodeFacts(config.Card.Name, settings.Labels, settings.Taints, settings.Unschedulable, config.Card.Runtimes,
            room.Books.Allocatable, room.Books.Free, room.Capacity.Unready, room.Books.Ports, room.Books.OfWorkload(slot.Id.Workload))
        {
            LostRuntimes = room.Capacity.LostRuntimes,
            IsUnderPressure = room.Capacity.IsUnderPressure,
            Images = Images,
            Around = around,
            Typical = typical,
        };
    }
}
