using System.Diagnostics.CodeAnalysis;
using Gossip.Core.Ports;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Manifests.Rules;
using k8s.Models;

namespace Gossip.Kubernetes.Kinds;

/// <summary>NetworkPolicies: who may talk to the pods that they select, and to whom these may.</summary>
[method: SetsRequiredMembers]
sealed class NetworkPolicyKind() : StoredKind(typeof(V1NetworkPolicy), "netpol")
{
    const int NodesNamed = 3;

    public static readonly NetworkPolicyKind Instance = new();

    /// <summary>Only the kernel can isolate pods; whoever relies on a policy must know where it does not.</summary>
    public override string CaveatIn(ClusterView cluster)
    {
        string[] open =
        [
            .. cluster.Nodes.Where(node => node.Member is { HasPods: true, IsWitness: false }
                    && node.Labels[NetworkTerms.PoliciesLabel] != "true")
                .Select(node => node.Member.Name),
        ];
        if (open.Length == 0) return "";
        var more = open.Length > NodesNamed ? $" and {open.Length - NodesNamed} more" : "";
        return $"policies are not enforced for pods on {string.Join(", ", open.Take(NodesNamed))}{more}: "
            + "any client can reach them. Enforcement needs nodes that run as root with --network kernel";
    }

    public override IReadOnlyList<ManifestRule> Rules { get; } = [new NetworkPolicyRule()];

    public override IReadOnlyList<Column> Columns { get; } =
        [Column.OfName, new("Pod-Selector", (policy, _) => Cells.Selector(policy.Below("spec", "podSelector"))), Column.OfAge];
}
