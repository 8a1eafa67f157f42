using System.Collections.Immutable;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Upgrades;

namespace Gossip.Core.Membership;

/// <summary>What a node is told once, before it starts.</summary>
/// <param name="Seeds">Where to find others; its own address among them is skipped.</param>
/// <param name="Seed">Of all that is random in this node. The driver takes it from the system; the simulator from the scenario.</param>
/// <param name="BootAtLeast">Seconds since 1970 when the node started: boots grow even for a node that lost its disk.</param>
sealed record NodeConfig(
    NodeCard Card, ImmutableArray<NodeAddress> Seeds, NodeTimings Timings, ulong Seed, ulong BootAtLeast)
{
    /// <summary>
    /// The operator takes the loss: a node whose store is damaged waits for no peer that has the rest, and starts where it knows of none.
    /// </summary>
    public bool AcceptsLoss { get; init; }

    /// <summary>The codes of the lost copies of durable state that the operator has given up; empty for none.</summary>
    public string AcceptedStateLoss { get; init; } = "";

    /// <summary>The parts of that code. Each names a process that had state, or the damage of a directory.</summary>
    public string[] AcceptedLosses => AcceptedStateLoss.Split('-', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    /// <summary>The host app has a readiness check, for which the node asks its peers whether one of them could stop.</summary>
    public bool HasReadinessCheck { get; init; }

    /// <summary>It founds the voters' list where it founds the cluster, and helps to keep it; else people name the voters.</summary>
    public bool KeepsVoters { get; init; }

    /// <summary>How many nodes must have met before they create the first voter list; 0 if a node without seeds creates it.</summary>
    public int ExpectedHosts { get; init; }

    /// <summary>The recovery code of a voter list that this node replaces if it has no majority; empty for none.</summary>
    public string RecoverVoters { get; init; } = "";

    /// <summary>Some seed's name did not resolve, so <see cref="Seeds"/> lacks its addresses.</summary>
    public bool HasUnresolvedSeeds { get; init; }

    /// <summary>Seeds that may be waiting for this node. It asks them first, but founds a voter list if they have none.</summary>
    public ImmutableArray<NodeAddress> SeedHints { get; init; } = [];

    /// <summary>The version of Gossip that it reports.</summary>
    public string Release { get; init; } = Releases.Current;

    /// <summary>Bytes of queue items that it keeps in memory. The rest goes to its <see cref="IItemStore"/>.</summary>
    public long QueueMemory { get; init; } = 8 << 20;

    /// <summary>How its pods see the cluster's network; null on a node that does nothing for it.</summary>
    public NetworkTerms? Network { get; init; }

    /// <summary>The ranges that it records if the cluster has none.</summary>
    public RangeProposal Ranges { get; init; } = new(ClusterRanges.Default, IsExplicit: false);

    /// <summary>What pods show to the API; null for a node whose API has no users, or that has none.</summary>
    public IPodCredentials? Credentials { get; init; }

    /// <summary>
    /// Whom it knows from the start, in order of id, itself among them: large simulations of what comes after the join set it.
    /// </summary>
    internal ImmutableArray<Member> Acquainted { get; init; } = [];
}
