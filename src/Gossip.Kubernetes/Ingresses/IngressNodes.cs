using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Core.View;

namespace Gossip.Kubernetes.Ingresses;

/// <summary>What the nodes that serve Ingresses offer, as their labels say.</summary>
sealed class IngressNodes(ClusterView view)
{
    public const string NoneServes = "no node serves Ingresses: start one with --ingress 0.0.0.0:80";

    const string TlsLabel = "gossip.dev/ingress-tls", Orders = "acme";

    /// <summary>Also those that are down.</summary>
    public NodeView[] All { get; } = [.. view.Nodes.Where(node => node.Member.Card.Labels[LoadBalancers.IngressLabel] is not null
        && node.Member.State != MemberState.Left)];

    public NodeView[] Alive => field ??= Array.FindAll(All, node => node.Member.State == MemberState.Alive);

    public bool Serve => Alive.Length > 0;

    public bool IncludeSelf => Alive.Any(node => node.Member.Id == view.Self);

    public bool ServeTls => Alive.Any(node => node.Member.Card.Labels[TlsLabel] is not null);

    /// <summary>Nodes that are down count too, or a site would fall back to plain HTTP while they restart.</summary>
    public bool OrderCertificates => view.Nodes.Any(node => node.Member.Card.Labels[TlsLabel] == Orders);

    public static void Label(IDictionary<string, string> labels, bool servesTls, bool ordersCertificates)
    {
        labels.TryAdd(LoadBalancers.IngressLabel, "true");
        if (servesTls) labels.TryAdd(TlsLabel, ordersCertificates ? Orders : "true");
    }
}
