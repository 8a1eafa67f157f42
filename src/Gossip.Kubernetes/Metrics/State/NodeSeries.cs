using Gossip.Core.View;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Node.Metrics;

namespace Gossip.Kubernetes.Metrics.State;

/// <summary><c>kube_node_*</c>.</summary>
static class NodeSeries
{
    const string RolePrefix = "node-role.kubernetes.io/";

    static readonly StateSet Status = new("status", StateSet.Truth);

    public sealed record Row(NodeView Node, byte[] Labels, ClusterIndex Cluster);

    public static readonly MetricFamily<Row>[] Families =
    [
        new("kube_node_info", "The node's address and versions.", (text, row) => text.Series(row.Labels)
            .Label("internal_ip", NodeKind.IpOf(row.Node)).Label("kubelet_version", NodeKind.VersionOf(row.Node))
            .Label("container_runtime_version", string.Join(',', row.Node.Member.Card.Runtimes)).Value(1)),
        new("kube_node_labels", "The node's labels.", (text, row) => text.Series(row.Labels, StateLabels.Of(row.Node.Labels)).Value(1)),
        new("kube_node_role", "The node's roles.", (text, row) =>
        {
            foreach (var (key, _) in row.Node.Labels)
                if (key.StartsWith(RolePrefix, StringComparison.Ordinal))
                    text.Series(row.Labels).Label("role", key[RolePrefix.Length..]).Value(1);
        }),
        new("kube_node_created", "When the node's process started.", (text, row) =>
            text.Sample(row.Labels, NodeKind.CreatedAt(row.Node, row.Cluster) / 1000)),
        new("kube_node_spec_unschedulable", "Whether the node is cordoned.", (text, row) =>
            text.Series(row.Labels).Value(row.Node.Unschedulable)),
        new("kube_node_spec_taint", "The node's taints.", (text, row) =>
        {
            foreach (var (key, value, effect) in row.Node.Taints.Select(taint => (taint.Key, taint.Value, taint.Effect)).Distinct())
                text.Series(row.Labels).Label("key", key).Label("value", value).Label("effect", effect.ToString()).Value(1);
        }),
        new("kube_node_status_condition", "The node's conditions.", (text, row) =>
        {
            foreach (var condition in NodeConditions.ListOf(row.Node, row.Cluster))
                Status.Write(text, row.Labels, condition.Status, MetricsText.Encode(("condition", condition.Type)));
        }),
        new("kube_node_status_capacity", "What the node has.", WriteAllocatable),
        new("kube_node_status_allocatable", "What the node offers to pods.", WriteAllocatable),
    ];

    public static Row[] RowsOf(ClusterIndex cluster) =>
        [.. cluster.View.Nodes.Select(node => new Row(node, MetricsText.Encode(("node", node.Member.Name)), cluster))];

    static void WriteAllocatable(MetricsText text, Row row)
    {
        var offered = row.Node.Allocatable;
        StateLabels.WriteAmounts(text, offered, row.Labels, [], []);
        text.Series(row.Labels, "resource=\"pods\",unit=\"integer\""u8).Value(offered.Pods);
        foreach (var kind in offered.Devices.Groups.Select(group => group.Kind).Distinct())
            text.Series(row.Labels).Label("resource", StateLabels.NameOf($"gossip.dev/{kind}")).Label("unit", "integer")
                .Value(offered.Devices.CountOf(kind));
    }
}
