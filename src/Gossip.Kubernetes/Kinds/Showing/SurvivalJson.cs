using System.Text.Json.Nodes;
using Gossip.Core.Survival;
using Gossip.Core.View;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <summary>The JSON that the volume list, <c>gossip ps</c> and the dashboard share.</summary>
static class SurvivalJson
{
    /// <summary>Adds <c>survivesNodeLoss</c> and <c>risks</c>. The first is null if that is not known.</summary>
    public static JsonObject WithRisks(this JsonObject json, LossRisk[]? risks)
    {
        json["survivesNodeLoss"] = risks is null ? null : risks.Length == 0;
        json["risks"] = new JsonArray([.. (risks ?? []).Select(risk =>
            new JsonObject { ["node"] = risk.Node, ["reason"] = risk.Reason.ToString(), ["message"] = risk.Message })]);
        return json;
    }

    public static JsonObject Of(ObjectView claim, ClaimReport report) => new()
    {
        ["namespace"] = claim.Name.Namespace,
        ["name"] = claim.Name.Name,
        ["status"] = report.Status,
        ["size"] = report.Size,
        ["requestedSize"] = report.Requested,
        ["used"] = report.Usage?.Used,
        ["usedPercent"] = report.Usage?.Percent,
        ["node"] = PodStorage.NodeOf(claim),
        ["replicated"] = claim.LocalVolume is { IsReplicated: true },
        ["replica"] = report.Replica,
        ["problems"] = new JsonArray([.. report.Problems.Select(problem =>
            new JsonObject { ["reason"] = problem.Reason.ToString(), ["message"] = problem.Message })]),
    };

    /// <summary>The claims that a workload's pods mount.</summary>
    public static JsonArray VolumesOf(ObjectView workload, ClusterIndex cluster) => new(
    [
        .. cluster.PodsOf(workload.Uid).Where(pod => pod is { Deleting: false, HasEnded: false })
            .Concat(SleepingPods.Of(workload.Uid, cluster.View))
            .SelectMany(pod => PodStorage.ClaimsOf(pod, cluster.View)).Select(use => use.Claim).DistinctBy(claim => claim.Uid)
            .Select(claim => Of(claim, ClaimReport.Of(claim, cluster.NodeStates))),
    ]);
}
