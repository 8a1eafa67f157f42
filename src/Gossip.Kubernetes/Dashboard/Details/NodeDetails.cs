using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Kubernetes.Dashboard.Rows;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Node.Draining;

namespace Gossip.Kubernetes.Dashboard.Details;

/// <summary>A node's page, with what a drain has to do.</summary>
static class NodeDetails
{
    /// <summary>Those that a drain would evict come first.</summary>
    const int MaxPods = 1000;

    public static JsonObject? Of(string name, ClusterIndex cluster, Visitor visitor)
    {
        if (cluster.Node(NodeId.Of(name)) is not { } node) return null;
        var seesPods = visitor.MayList(PodKind.Instance);
        PodView[] pods = seesPods ? [.. PodInstances.Of(cluster.View.PodIndex.All, cluster).Where(pod => pod.NodeName == name)] : [];
        var mayCordon = visitor.MayAct(Visitor.On("patch", NodeKind.Instance, name: name));
        var mayEvict = pods.Where(pod => !Stays(pod))
            .All(pod => visitor.May(Visitor.On("create", PodKind.Instance, pod.Namespace, subresource: "eviction")));

        var page = NodeRow.ToJson(node, cluster.View, visitor);
        page["address"] = node.Member.Address.ToString();
        page["self"] = node.Member.Id == cluster.View.Self;
        page["runtimes"] = Json.Texts(node.Member.Card.Runtimes);
        page["labels"] = Json.Of(node.Labels);
        page["taints"] = Json.Texts(node.Taints.Select(taint => taint.ToString()));
        page["details"] = NodeConditions.Of(node, cluster);
        page["pods"] = seesPods ? Json.Array(pods.OrderBy(Stays).Take(MaxPods).Select(pod => Pod(pod, cluster))) : null;
        var tied = seesPods ? VolumeTies.SleepersOn(name, cluster.View).Take(MaxPods) : [];
        page["tiedSleepers"] = Json.Texts(tied.Select(sleeper => $"{sleeper.Name.Namespace}/{sleeper.Name.Name}"));
        page["events"] = EventList.Of(NodeKind.Instance.Name("", name), cluster, visitor);
        page["can"] = new JsonObject { ["cordon"] = mayCordon, ["drain"] = mayCordon && seesPods && mayEvict };
        return page;
    }

    static bool Stays(PodView pod) =>
        pod.HasEnded || !pod.Deleting && Core.Kinds.ObjectKinds.WorkloadOf(pod.Owner) is { IsOnEveryNode: true };

    static JsonObject Pod(PodView pod, ClusterIndex cluster)
    {
        var row = PodRow.Of(pod, cluster);
        return new JsonObject
        {
            ["key"] = PodRow.KeyOf(pod),
            ["workload"] = pod.Owner.ToString(),
            ["state"] = row.StateName,
            ["drain"] = Stays(pod) ? "stays" : row.State == PodRowState.Terminating ? "leaving" : "evict",
        }.With("localData", pod.Template.Volumes.Any(volume => volume is EmptyDirVolume) ? true : null);
    }
}
