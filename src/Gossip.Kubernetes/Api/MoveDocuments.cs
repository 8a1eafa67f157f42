using System.Text.Json.Nodes;
using Gossip.Core.Explain;
using Gossip.Core.Moves;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Plans;

namespace Gossip.Kubernetes.Api;

/// <summary>What the CLI reads about moves of pods.</summary>
static class MoveDocuments
{
    /// <summary><c>GET /gossip/v1/moves</c></summary>
    public static JsonObject Status(ClusterIndex cluster) => new()
    {
        ["setting"] = MoveSettings.TextOf(cluster.Find(MoveSettings.Policy)?[MoveSettings.Field] ?? default) is { Length: > 0 } word
            ? word
            : "none",
        ["overloaded"] = new JsonArray(
        [
            .. from node in cluster.View.Nodes
               where node.Member.IsLive
               from condition in ReportedConditions.Of(node.Member.Name, cluster.View)
               where condition.Type == NodeCondition.Overloaded
               select (JsonNode)$"{node.Member.Name}: {condition.Message}",
        ]),
        ["colocated"] = new JsonArray([.. ColocatedReplicas.In(cluster.View).Select(one => (JsonNode)$"{one.Workload}: {one.Message}")]),
    };

    /// <summary><c>GET /gossip/v1/moves/plan?pods=WORD</c></summary>
    public static async Task<ApiAnswer> PlanAsync(string word, bool evensOut, ClusterAccess node, CancellationToken ct)
    {
        if (MoveSettings.Parse(word) is not { } policy) return Statuses.BadRequest("pods must be none, replicas or all");
        var uses = node.HasPodAccess ? await node.Pods.PresentUseAsync(ct) : null;
        var reply = await node.AskAsync(new PlanMoves(policy) { Uses = uses, EvensOut = evensOut }, ct);
        if (reply is not MovesPlanned plan) throw new NodeAway((reply as Refused)?.Message ?? "unexpected response from the node");
        return new ApiAnswer(200, new JsonObject
        {
            ["obstacle"] = plan.Obstacle,
            ["maxWaitSeconds"] = (int)Math.Ceiling(plan.MaxWait.TotalSeconds),
            ["moves"] = new JsonArray([.. plan.Moves.Select(move => (JsonNode)new JsonObject
            {
                ["namespace"] = move.Namespace,
                ["name"] = move.Pod,
                ["slotName"] = move.SlotName,
                ["uid"] = move.Uid,
                ["from"] = move.From,
                ["to"] = move.To,
                ["why"] = move.Why,
                ["stopsFirst"] = move.StopsFirst,
            })]),
            ["skipped"] = new JsonArray([.. plan.Skipped.Select(pod => (JsonNode)new JsonObject
            {
                ["namespace"] = pod.Namespace,
                ["name"] = pod.Name,
                ["node"] = pod.Node,
                ["why"] = pod.Why,
            })]),
        });
    }

    /// <summary><c>GET /gossip/v1/placements/NAMESPACE</c>, or without a namespace for all.</summary>
    public static JsonObject Placements(ClusterView view, string ns) => new()
    {
        ["pods"] = new JsonArray([.. (ns.Length == 0 ? view.PodIndex.All : view.PodIndex.InNamespace(ns)).Where(pod => !pod.Deleting)
            .Select(pod => (JsonNode)new JsonObject
            {
                ["namespace"] = pod.Namespace,
                ["name"] = pod.Name,
                ["slotName"] = pod.SlotName,
                ["node"] = pod.NodeName,
                ["namesNode"] = pod.Template.NamesNode,
                ["isDaemon"] = Core.Kinds.ObjectKinds.WorkloadOf(pod.Owner) is { IsOnEveryNode: true },
                ["ready"] = pod.Ready,
                ["requested"] = Amount(Load.Of(pod.Template.Requests)),
                ["move"] = Move(pod, view),
            })]),
    };

    public static JsonObject? Amount(Load? load) =>
        load is { } known ? new JsonObject { ["milliCpu"] = known.Cpu, ["memory"] = known.Memory } : null;

    public static JsonObject? Move(PodView pod, ClusterView view) => Move(Why.MoveOf(pod, view));

    public static JsonObject? Move(WhyMove? move) => move is null ? null : new JsonObject
    {
        ["state"] = move.State.ToString().ToLowerInvariant(),
        ["from"] = move.From,
        ["to"] = move.To,
        ["why"] = move.Why,
        ["message"] = move.ToString(),
    };
}
