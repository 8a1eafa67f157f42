using System.Collections.Immutable;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Topology;
using Gossip.Core.Templates;

namespace Gossip;

/// <summary>
/// A node as placement sees it: exactly, when the node itself looks into its books, or by hearsay, when an auctioneer
/// looks for candidates worth asking. A struct that filters read by reference, so that looking at a node costs nothing.
/// </summary>
public readonly record struct NodeFacts
{
    internal NodeFacts(
        string Name, Labels Labels, ImmutableArray<Taint> Taints, bool Unschedulable, ImmutableArray<string> Runtimes,
        Resources Allocatable, Resources Free, string Unready, HashSet<HostPort>? Taken, int OfWorkload)
    {
        this.Name = Name;
        this.Labels = Labels;
        this.Taints = Taints;
        this.Unschedulable = Unschedulable;
        this.Runtimes = Runtimes;
        this.Allocatable = Allocatable;
        this.Free = Free;
        this.Unready = Unready;
        this.Taken = Taken;
        this.OfWorkload = OfWorkload;
    }

    /// <summary>The node's name.</summary>
    public string Name { get; init; }

    /// <summary>The node's labels.</summary>
    public Labels Labels { get; init; }

    /// <summary>The node's taints.</summary>
    public ImmutableArray<Taint> Taints { get; init; }

    /// <summary>Whether the node is cordoned.</summary>
    public bool Unschedulable { get; init; }

    /// <summary>The runtime classes that it serves.</summary>
    public ImmutableArray<string> Runtimes { get; init; }

    /// <summary>What it offers to pods in all.</summary>
    public Resources Allocatable { get; init; }

    /// <summary>What is left after its pods' requests.</summary>
    public Resources Free { get => Observed(field); init; }

    internal string Unready { get; init; }

    /// <summary>Host ports in use; null by hearsay, which does not carry them.</summary>
    internal HashSet<HostPort>? Taken { get; init; }

    /// <summary>How many pods of the same workload it has; 0 by hearsay.</summary>
    public int OfWorkload { get => Observed(field); init; }

    /// <summary>What pods usually ask for; null where nobody counts.</summary>
    internal TypicalPods? Typical { get; init; }

    /// <summary>What its engines have; null by hearsay, which does not tell.</summary>
    internal NodeImages? Images { get; init; }

    /// <summary>As in <see cref="Capacity.LostRuntimes"/>.</summary>
    internal string? LostRuntimes { get; init; }

    /// <summary>What the pod that is to be placed has to do with others.</summary>
    internal Surroundings Around { get; init; }

    /// <summary>The pod still has its placement here, so only what would stop a running pod keeps it away.</summary>
    internal bool IsWakingHere => Around.WakesOn(Name);

    /// <summary>It is <see cref="Unready"/> only because it is low on disk or process ids.</summary>
    internal bool IsUnderPressure { get; init; }

    internal NodeLoad Load { get; init; }

    /// <summary>What the pod that is to be placed is expected to use. It weighs that or its requests, whichever is more.</summary>
    internal Load PodUse { get; init; }

    /// <summary>Set only in the copy that a host app's filters and scores get.</summary>
    internal UsageProbe? Probe { get; init; }

    T Observed<T>(T usage)
    {
        Probe?.WasRead = true;
        return usage;
    }
}
