using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.View;

namespace Gossip.Node.Traffic;

/// <summary>Where Services lead in one view. Thread-safe: a race only builds an index twice.</summary>
/// <param name="plan">Null on a node without a network.</param>
sealed class ServiceRoutes(ClusterView view, NetworkPlan? plan)
{
    static readonly DerivedIndex<PodView, PodAddress> ByAddress = new(
        pod => pod.Admissions.Where(run => run.Status.Ip.Length > 0).Select(run => new PodAddress(run)),
        (one, other) => one.Ip.CompareTo(other.Ip) is not 0 and var order ? order : one.Run.Uid.CompareTo(other.Run.Uid));

    readonly TaskCompletionSource replaced = new(TaskCreationOptions.RunContinuationsAsynchronously);

    sealed record PodAddress(Admission Run)
    {
        public Ipv4 Ip { get; } = Ipv4.TryParse(Run.Status.Ip) ?? default;
    }

    public ClusterView View => view;

    /// <summary>Completes when there are newer routes.</summary>
    public Task Replaced => replaced.Task;

    /// <summary>Null without NetworkPolicies.</summary>
    public HeldCallers? Callers =>
        field ??= plan is { HasPolicies: true } && PolicyIndex.Of(view) is { } policies ? new(view, policies) : null;

    ILookup<string, Balancer> Balancers => field ??= (plan?.Balancers ?? []).ToLookup(one => one.Name, StringComparer.Ordinal);

    /// <summary>Null if pods of several nodes have the address, as on a shared machine.</summary>
    public NodeId? NodeAt(Ipv4 address)
    {
        NodeId? node = null;
        foreach (var one in view.PodIndex.Get(ByAddress).Range(address, static (one, key) => one.Ip.CompareTo(key)))
            if ((node ??= one.Run.Node) != one.Run.Node) return null;
        return node;
    }

    public Balancer? Find(string balancer) => Balancers[balancer].FirstOrDefault();

    public void MarkReplaced() => replaced.SetResult();
}
