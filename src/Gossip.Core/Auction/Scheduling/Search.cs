using System.Collections.Immutable;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Topology;

namespace Gossip.Core.Scheduling;

/// <summary>What nodes are looked for to take.</summary>
/// <param name="Width">How many are to be invited, as far as so many look feasible.</param>
readonly record struct Search(PodTemplate Template, PodRun Run, int Width)
{
    /// <summary>How many such pods there are.</summary>
    public int Pods { get; init; } = 1;

    /// <summary>What each is expected to use.</summary>
    public Load Use { get; init; }

    public Load Weight => Load.Max(Use, Load.Of(Template.Requests));

    /// <summary>The weight that the round's earlier lots will probably put on each node. Without it, all would invite the same.</summary>
    public Dictionary<NodeId, Load>? Planned { get; init; }

    /// <summary>Other pods may be awarded before this one.</summary>
    public bool SharesRound { get; init; }

    /// <summary>The only one that may take it; null for any.</summary>
    public NodeId? Home { get; init; }

    /// <summary>What rules between pods see.</summary>
    public Surroundings Around { get; init; }

    /// <summary>Where its siblings are, if it is spread by default.</summary>
    public Siblings? Siblings { get; init; }

    /// <inheritdoc cref="LotBids.CountsConstraints"/>
    public bool CountsConstraints { get; init; }

    /// <summary>
    /// The pod has had a round before: where nothing looks feasible, a few are asked anyway. In its first round what they tell by gossip
    /// will do.
    /// </summary>
    public bool IsRepeated { get; init; }

    /// <summary>Why a node must not be invited, whatever it says of itself; null where it may be.</summary>
    public Func<NodeId, string?>? WhyNot { get; init; }
}

/// <summary>The nodes that may bid for a lot.</summary>
/// <param name="PassedOver">Some of the others, with what gossip has against them.</param>
/// <param name="LooksFeasible">False if they are invited although gossip says that the pods fit nowhere.</param>
/// <param name="IsComplete">No other node looks feasible.</param>
sealed record Invitation(ImmutableArray<NodeId> Nodes, ImmutableArray<NodeRefusal> PassedOver, bool LooksFeasible, bool IsComplete)
{
    /// <summary>Those of them that meet a preference of the pod which other nodes miss. The round waits for their bids.</summary>
    public ImmutableArray<NodeId> Preferred { get; init; } = [];

    /// <summary>Those of them that are the preferred host of some pod, or in its lost zone. The round waits for each.</summary>
    public ImmutableArray<NodeId> PreferredHosts { get; init; } = [];

    public Invitation With(HashSet<NodeId> more) =>
        this with { Nodes = [.. Nodes.Union(more)], PassedOver = PassedOver.RemoveAll(other => more.Contains(other.Node)) };
}
