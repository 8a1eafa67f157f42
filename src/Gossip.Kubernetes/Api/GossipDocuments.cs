using System.Text.Json.Nodes;
using Gossip.Core.Explain;
using Gossip.Core.KindPods;
using Gossip.Core.Moves;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Plans;

namespace Gossip.Kubernetes.Api;

/// <summary>What Kubernetes has no word for, under <c>/gossip/v1</c>: the documents that the <c>gossip</c> tool reads.</summary>
static class GossipDocuments
{
    /// <summary><c>GET /gossip/v1/members</c>: every member this node knows, dead ones too, in order of name. Memory in bytes.</summary>
    public static JsonObject Members(ClusterView view, Load? ownUse) => new()
    {
        ["members"] = new JsonArray(
            [.. view.Nodes.OrderBy(node => node.Member.Name, StringComparer.Ordinal).Select(node => Member(node, view, ownUse))]),
    };

    static JsonNode Member(NodeView node, ClusterView view, Load? ownUse) => new JsonObject
    {
        ["name"] = node.Member.Name,
        ["state"] = node.Member.State.ToString(),
        ["version"] = node.Member.Release,
        ["address"] = node.Member.Address.ToString(),
        ["incarnation"] = node.Member.Incarnation.ToString(),
        ["apiUrl"] = node.Member.Card.ApiUrl,
        ["witness"] = node.Member.IsWitness,
        ["guest"] = node.Member.IsGuest,
        ["cordoned"] = node.Unschedulable,
        ["self"] = node.Member.Id == view.Self,
        ["pods"] = view.PodIndex.Placed.Count(pod => pod.Standing is { } standing && standing.Node == node.Member.Id),
        ["freeMilliCpu"] = node.Member.Capacity.Free.Cpu.Value,
        ["freeMemory"] = node.Member.Capacity.Free.Memory.Value,
        ["used"] = MoveDocuments.Amount(node.Member.Id == view.Self ? ownUse : node.Member.IsLive ? node.Member.Capacity.Load.Used : null),
        ["conditions"] = new JsonArray([.. NodeConditions.Troubles(node, view).Select(trouble => (JsonNode)trouble)]),
        ["runtimes"] = new JsonArray([.. node.Member.Card.Runtimes.Select(runtime => (JsonNode)runtime)]),
    };

    /// <summary><c>GET /gossip/v1/why/NAMESPACE/POD</c></summary>
    /// <param name="mobility">Null if the node has not said.</param>
    public static JsonObject Explain(PodView pod, ClusterIndex cluster, MoveExplained? mobility)
    {
        var report = Why.Explain(pod, cluster.View, cluster.FreshDiagnoses) with { Id = PodIds.Of(pod, cluster.View)?.Id };
        if (mobility is { WhyNot: { } why }) report = report with { Remarks = report.Remarks.Add($"it is not rebalanced: {why}") };
        return new JsonObject
        {
            ["pod"] = report.Pod,
            ["owner"] = report.Owner,
            ["phase"] = report.Phase.ToString(),
            ["placed"] = report.Node.Length > 0,
            ["node"] = report.Node,
            ["headline"] = report.Headline,
            ["answers"] = new JsonArray([.. report.Answers.Select(answer => (JsonNode)new JsonObject
            {
                ["node"] = answer.Node,
                ["bid"] = answer.Bid,
                ["score"] = answer.Score,
                ["won"] = answer.Won,
                ["why"] = answer.Why,
            })]),
            ["requested"] = MoveDocuments.Amount(Load.Of(pod.Template.Requests)),
            ["forecast"] = MoveDocuments.Amount(pod.Standing?.Status.Use),
            ["move"] = MoveDocuments.Move(pod, cluster.View),
            ["notRebalancedBecause"] = mobility?.WhyNot,
            ["moveBlockedBecause"] = mobility?.WhyBlocked,
            ["diagnosis"] = report.Diagnosis is { } diagnosis ? ShownPlacement.Of(diagnosis) : null,
            ["remarks"] = new JsonArray([.. report.Remarks.Select(remark => (JsonNode)remark)]),
            ["lines"] = new JsonArray([.. report.ToText().Split('\n').Select(line => (JsonNode)line)]),
        };
    }
}
