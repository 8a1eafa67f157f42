using Gossip.Core.Groups;
using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using Gossip.Node.Workloads;

namespace Gossip;

/// <summary>
/// On which hosts a singleton or shards run, or a queue is stored. It moves when a host stops meeting these rules, and off a cordoned or
/// tainted host if there is another.
/// </summary>
public abstract class PlacementOptions
{
    /// <summary>The rules travel in an object of the cluster.</summary>
    const int MaxLength = Limits.ObjectBytes / 16;

    readonly Placement placement = new();

    private protected PlacementOptions() { }

    /// <summary>Only hosts that have this label in <see cref="GossipOptions.Labels"/>. Every call must be satisfied.</summary>
    /// <param name="values">The label must have one of these; with none, any value will do.</param>
    public PlacementOptions OnHostsWith(string label, params string[] values)
    {
        placement.Required.Add(new HostLabel(label, [.. values ?? [null!]]));
        return this;
    }

    /// <summary>Hosts that have this label if there are any, and otherwise the others.</summary>
    /// <param name="values">The label should have one of these; with none, any value will do.</param>
    public PlacementOptions PreferHostsWith(string label, params string[] values)
    {
        placement.Preferred.Add(new HostLabel(label, [.. values ?? [null!]]));
        return this;
    }

    /// <summary>Only hosts that run a replica of the workload.</summary>
    public PlacementOptions NextTo(string workload)
    {
        placement.NextTo.Add(workload ?? "");
        return this;
    }

    /// <summary>Only hosts that run no replica of the workload.</summary>
    public PlacementOptions ApartFrom(string workload)
    {
        placement.ApartFrom.Add(workload ?? "");
        return this;
    }

    internal GroupRules ToRules() => TryRead() ?? throw new InvariantBroken("the options were checked");

    internal IEnumerable<string> PlacementErrors()
    {
        var errors = WorkloadCheck.RuleErrors(placement).ToList();
        errors.AddRange(placement.NextTo.Intersect(placement.ApartFrom)
            .Select(other => $"it must be both next to and apart from {other}; remove one of the two rules"));
        if (errors.Count == 0 && TryRead() is not { Affinity.Length: <= MaxLength }) errors.Add("it has too many placement rules");
        return errors;
    }

    GroupRules? TryRead() => placement.ToAffinity() is { } affinity ? GroupRules.TryRead(affinity.ToJsonString()) : GroupRules.None;
}
