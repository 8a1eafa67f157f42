using System.Text.Json.Nodes;
using Gossip.Core.View;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using k8s.Models;

namespace Gossip.Kubernetes.Kinds;

/// <summary>DaemonSets: each with the nodes that have its pod counted.</summary>
sealed class DaemonSetKind : WorkloadKind
{
    public static readonly DaemonSetKind Instance = new()
    {
        Kind = "DaemonSet",
        Plural = "daemonsets",
        Singular = "daemonset",
        ShortName = "ds",
        Group = "apps",
        Model = typeof(V1DaemonSet),
    };

    public override IReadOnlyList<Subresource> Subresources => [StatusWrites.Of(this)];

    public override IReadOnlyList<Column> Columns { get; } =
    [
        Column.OfName,
        new("Desired", (shown, _) => StatusOf(shown, "desiredNumberScheduled"), Type: "integer", Format: "int32"),
        new("Current", (shown, _) => StatusOf(shown, "currentNumberScheduled"), Type: "integer", Format: "int32"),
        new("Ready", (shown, _) => StatusOf(shown, "numberReady"), Type: "integer", Format: "int32"),
        new("Up-to-date", (shown, _) => StatusOf(shown, "updatedNumberScheduled"), Type: "integer", Format: "int32"),
        new("Available", (shown, _) => StatusOf(shown, "numberAvailable"), Type: "integer", Format: "int32"),
        new("Node Selector", (shown, _) => Cells.Pairs(shown.Below("spec", "template", "spec", "nodeSelector"))),
        Column.OfAge,
        .. WideColumns,
    ];

    public override IEnumerable<string> Outlook(Manifest manifest, ClusterView? view, IEnumerable<Manifest> all) =>
        ["one pod on each matching node, including nodes that join later"];

    protected override bool IsRolledOut => true;

    /// <summary>A rollback sends an old template with its defaults.</summary>
    public override bool TakeOutShown(JsonObject root, ClusterIndex cluster) => Revisions.RestoreKnown(root, this, cluster);

    /// <summary>kubectl asks for the strategy before it waits for a rollout.</summary>
    protected override void Complete(JsonObject status, ObjectView held, Replicas replicas, int wanted, ClusterIndex cluster)
    {
        // Nodes are counted. During a surge the old pod of a node speaks for it.
        var misscheduled = replicas.Pods.Where(pod => pod.Standing is { } placed && cluster.Node(placed.Node) is { } node
            && node.Taints.Any(taint => taint.Effect == TaintEffect.NoSchedule && !pod.Template.Tolerates(taint))).ToArray();
        PodView[] pods = [.. replicas.Pods.Except(misscheduled).OrderBy(pod => pod.Id.Template == cluster.TemplateHash(held.Uid))
            .DistinctBy(pod => pod.Id.Key)];
        var available = pods.Count(pod => Revisions.IsAvailable(pod, held, cluster.View.At));
        foreach (var field in (string[])["replicas", "readyReplicas", "availableReplicas"]) status.Remove(field);
        var desired = cluster.PodsOf(held.Uid).Where(pod => !pod.Deleting).Except(misscheduled).DistinctBy(pod => pod.Id.Key).Count();
        status["desiredNumberScheduled"] = desired;
        status["currentNumberScheduled"] = pods.Count(pod => pod.Standing is not null);
        status["numberMisscheduled"] = misscheduled.Length;
        status["numberReady"] = pods.Count(pod => pod.Ready);
        status["updatedNumberScheduled"] =
            pods.Count(pod => pod.Id.Template == cluster.TemplateHash(held.Uid) && !PodInstances.AwaitsItsTurn(pod, cluster));
        status["numberAvailable"] = available;
        if (desired > available) status["numberUnavailable"] = desired - available;
    }
}
