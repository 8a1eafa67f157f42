using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Rollouts;
using Gossip.Core.Tables.Topology;

namespace Gossip.Core.Moves;

/// <summary>Where the pods of one workload are, or will be once the moves under way and those planned so far have ended.</summary>
sealed class Replicas
{
    /// <summary>A moved pod that is still not ready holds up its siblings no longer.</summary>
    const long MaxStartMilliseconds = 600_000;

    readonly SlotTable slots;
    readonly Dictionary<NodeId, int> byNode = [];
    readonly HashSet<NodeId> givers = []; // those with a ready pod that is not fixed

    public Replicas(CatalogObject workload, SlotTable slots, IMemberList members, WallTime now)
    {
        this.slots = slots;
        WhyNoSurge = SurgeRules.WhyNone(workload);
        foreach (var slot in workload.Slots)
        {
            if (!slot.IsDesired || slot.Succeeded) continue;
            IsRollingOut |= slot.Id.Template != workload.Spec?.Template?.Hash;
            var first = PodJudge.First(slot, members);
            if (first is { HasEnded: true }) continue;
            if (first is { IsReady: true }) Ready++;
            else if (first is null) IsChanging |= slot.Instance is null && !slot.IsGated && slot.LastRound?.Winner != NodeId.None;
            IsChanging |= first is not { IsReady: true } && LastMove.Of(slot) is { Attempts: 0 } move && move.To == slot.LatestEpoch
                && !(now.UnixMilliseconds - first?.AdmittedAt.UnixMilliseconds > MaxStartMilliseconds);
            if (first is null) continue;
            var node = ReplacementOf(slot, first)?.Node ?? first.Node;
            IsChanging |= node != first.Node;
            byNode[node] = On(node) + 1;
            if (first.IsReady && !new Mobility(slot, workload).IsFixed) givers.Add(node);
            Count++;
        }
    }

    /// <summary>The placed ones.</summary>
    public int Count { get; }

    public int Ready { get; }

    /// <inheritdoc cref="SurgeRules.WhyNone"/>
    public string? WhyNoSurge { get; }

    public bool IsRollingOut { get; }

    /// <summary>One of them is being placed or moved.</summary>
    public bool IsChanging { get; }

    /// <summary>How many the plan moves.</summary>
    public int Planned { get; private set; }

    /// <summary>Of the nodes that could give one up, that with the most before any was planned to move.</summary>
    public NodeId? Fullest => field ??= givers.Cast<NodeId?>().MaxBy(node => (On(node!.Value), node.Value.Value));

    public int GiverCount => givers.Count;

    /// <summary>Those nodes take turns by a number that all count alike.</summary>
    public NodeId GiverAt(long turn) => givers.OrderBy(node => node.Value).ElementAtOrDefault((int)(turn % Math.Max(1, givers.Count)));

    public static Admission? ReplacementOf(Slot slot, Admission placement) =>
        slot.Admissions.Count == 1 ? null : slot.Admissions.FirstOrDefault(other => other.IsReplacing(placement) && slot.Counts(other));

    public int On(NodeId node) => byNode.GetValueOrDefault(node);

    public Dictionary<string, int> ByZone() =>
        byNode.AggregateBy(held => Siblings.ZoneOf(slots.SettingsOf(held.Key).Labels), 0, (sum, held) => sum + held.Value).ToDictionary();

    /// <param name="pods">1, or -1 to take the move back.</param>
    public void Move(NodeId from, NodeId to, int pods)
    {
        byNode[from] = On(from) - pods;
        byNode[to] = On(to) + pods;
        Planned += pods;
    }
}
