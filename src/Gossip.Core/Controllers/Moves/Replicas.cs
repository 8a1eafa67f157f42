using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Rollouts;
using Gossip.Core.Tables.Topology;

namespace Gossip.Core.Moves;

/// <summary>Where the pods of one workload are, or will be once the moves under way and those planned so far have ended.</summary>
sealed class Replicas
{
    readonly SlotTable slots;
    readonly Dictionary<NodeId, int> byNode = [];

    public Replicas(CatalogObject workload, SlotTable slots, IMemberList members)
    {
        this.slots = slots;
        IsRecreated = RolloutRules.Of(workload).IsRecreate;
        foreach (var slot in workload.Slots)
        {
            if (!slot.IsDesired || slot.Succeeded) continue;
            IsRollingOut |= slot.Id.Template != workload.Spec?.Template?.Hash;
            var first = PodJudge.First(slot, members);
            if (first is { Status.HasEnded: true }) continue;
            if (first is { Status.Ready: true }) Ready++;
            else if (first is null) IsChanging |= slot.Instance is null && !slot.IsGated && slot.LastRound?.Winner != NodeId.None;
            IsChanging |= first is not { Status.Ready: true } && LastMove.Of(slot) is { Attempts: 0 } move && move.To == slot.LatestEpoch;
            if (first is null) continue;
            var node = ReplacementOf(slot, first)?.Node ?? first.Node;
            IsChanging |= node != first.Node;
            byNode[node] = On(node) + 1;
            Count++;
        }
    }

    /// <summary>The placed ones.</summary>
    public int Count { get; }

    public int Ready { get; }

    public bool IsRecreated { get; }

    public bool IsRollingOut { get; }

    /// <summary>One of them is being placed or moved.</summary>
    public bool IsChanging { get; }

    /// <summary>How many the plan moves.</summary>
    public int Planned { get; private set; }

    /// <summary>The node with the most before any was planned to move.</summary>
    public NodeId? Fullest => field ??= byNode.MaxBy(held => (held.Value, held.Key.Value)).Key;

    public static Admission? ReplacementOf(Slot slot, Admission placement) =>
        slot.Admissions.Length == 1 ? null : slot.Admissions.FirstOrDefault(other => other.IsReplacing(placement) && slot.Counts(other));

    public int On(NodeId node) => byNode.GetValueOrDefault(node);

    public Dictionary<string, int> ByZone() =>
        byNode.AggregateBy(held => Siblings.ZoneOf(slots.SettingsOf(held.Key).Labels), 0, (sum, held) => sum + held.Value).ToDictionary();

    public void Move(NodeId from, NodeId to)
    {
        byNode[from] = On(from) - 1;
        byNode[to] = On(to) + 1;
        Planned++;
    }
}
