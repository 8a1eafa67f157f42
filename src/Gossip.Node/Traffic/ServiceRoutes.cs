using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.View;

namespace Gossip.Node.Traffic;

/// <summary>Where Services lead in one view. Thread-safe: a race only builds an index twice.</summary>
/// <param name="plan">Null on a node without a network.</param>
sealed class ServiceRoutes(ClusterView view, NetworkPlan? plan)
{
    readonly TaskCompletionSource replaced = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public ClusterView View => view;

    /// <summary>Completes when there are newer routes.</summary>
    public Task Replaced => replaced.Task;

    /// <summary>Null without NetworkPolicies.</summary>
    public HeldCallers? Callers =>
        field ??= plan is { HasPolicies: true } && new PolicyPlanner().IndexOf(view) is { } policies ? new(view, policies) : null;

    ILookup<string, Balancer> Balancers => field ??= (plan?.Balancers ?? []).ToLookup(one => one.Name, StringComparer.Ordinal);

    Dictionary<Ipv4, NodeId?> Nodes => field ??= view.PodIndex.Placed.SelectMany(pod => pod.Admissions)
        .GroupBy(run => Ipv4.TryParse(run.Status.Ip) ?? default, run => (NodeId?)run.Node)
        .ToDictionary(nodes => nodes.Key, nodes => nodes.Distinct().ToArray() is [var only] ? only : null);

    /// <summary>Null if pods of several nodes have the address, as on a shared machine.</summary>
    public NodeId? NodeAt(Ipv4 address) => Nodes.GetValueOrDefault(address);

    public Balancer? Find(string balancer) => Balancers[balancer].FirstOrDefault();

    public void MarkReplaced() => replaced.SetResult();
}
