using System.Text.Json.Nodes;
using Gossip.Core.View;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <summary>The condition <c>Asleep</c> of a workload with an idle timeout.</summary>
static class SleepCondition
{
    static readonly string[] Counts =
        ["replicas", "readyReplicas", "availableReplicas", "updatedReplicas", "currentReplicas", "fullyLabeledReplicas"];

    public static void AddTo(JsonObject status, ObjectView workload, long replicas, ClusterView view)
    {
        if (SleepStatus.Of(workload, view) is not { } sleep) return;
        ((JsonArray)(status["conditions"] ??= new JsonArray())).Add((JsonNode)new JsonObject
        {
            ["type"] = SleepStatus.Condition,
            ["status"] = workload.IsAsleep ? "True" : "False",
            ["reason"] = sleep.Reason,
            ["message"] = sleep.Message,
        });
        if (!workload.IsAsleep) return;

        // Sleeping replicas are checked and serve on demand. kubectl and Helm wait until these counts reach spec.replicas.
        foreach (var count in Counts.Where(status.ContainsKey)) status[count] = replicas;
    }

    /// <summary>Null without an idle timeout.</summary>
    public static JsonNode? In(JsonObject shown) =>
        (shown.Below("status", "conditions") as JsonArray)?.FirstOrDefault(one => one.Below("type").AsText() == SleepStatus.Condition);

    public static bool IsAsleep(JsonObject shown) => In(shown).Below("status").AsText() == "True";
}
