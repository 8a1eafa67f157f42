using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <summary>A pod's conditions, with Kubernetes' reasons, and when each last changed as far as the admission tells.</summary>
static class PodConditions
{
    /// <summary>The types that a pod's node reports. Clients own the others.</summary>
    public static readonly string[] Reported = ["PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "PodScheduled"];

    public static JsonArray Of(PodView pod, ClusterIndex cluster)
    {
        var all = OfNode(pod, cluster);
        foreach (var written in pod.Written?.Conditions ?? []) all.Add(JsonNode.Parse(written.GetRawText()));
        return all;
    }

    /// <summary>How many readiness gates of a shown pod are True, as kubectl prints it.</summary>
    public static string GatesOf(JsonObject pod)
    {
        if (pod.Below("spec", "readinessGates") is not JsonArray { Count: > 0 } gates) return "<none>";
        var met = (pod.Below("status", "conditions") as JsonArray ?? []).Where(one => one.Below("status").AsText() == "True")
            .Select(one => one.Below("type").AsText()).ToHashSet(StringComparer.Ordinal);
        return $"{gates.Count(gate => met.Contains(gate.Below("conditionType").AsText()))}/{gates.Count}";
    }

    static JsonArray OfNode(PodView pod, ClusterIndex cluster)
    {
        if (pod.Standing is not { } standing)
        {
            var open = Condition("PodScheduled", false, pod.CreatedAt);
            if (pod.Phase == PodPhase.Pending) (open["reason"], open["message"]) = (Unplaced(pod), cluster.WhyPending(pod));
            return new JsonArray(open);
        }
        var status = standing.Status;
        var admitted = new WallTime(standing.AdmittedAt.UnixMilliseconds);
        var prepared = status.StartedAt.UnixMilliseconds > 0 ? status.StartedAt : admitted;
        var hasEnded = pod.Phase is PodPhase.Succeeded or PodPhase.Failed;
        var why = pod.Phase switch { PodPhase.Succeeded => "PodCompleted", PodPhase.Failed => "PodFailed", _ => "ContainersNotReady" };
        var unready = pod.Template.InitContainers.Concat(pod.Template.Containers)
            .Where(spec => spec.Role != ContainerRole.Init && PodStatus.StateOf(spec, status) is not { Ready: true });
        var waits = Names(unready);
        var since = status.ReadySince.UnixMilliseconds > 0 ? status.ReadySince : prepared;
        var closed = pod.Template.ReadinessGates.AsSpan().ToArray().Where(gate => pod.Written?.IsTrue(gate) != true).ToArray();
        var areContainersReady = pod.Phase == PodPhase.Running && !unready.Any();
        var isGated = closed.Length > 0 && areContainersReady;
        var isOnTrial = standing.IsMove && areContainersReady && status.Message.Length > 0;
        var message = $"containers with unready status: {waits}";
        var ready = Condition("Ready", pod.Ready, since);
        var gates = $"readiness gates that are not True: [{string.Join(' ', closed)}]";
        var conditions = new JsonArray(
            Condition("PodReadyToStartContainers", pod.Ip.Length > 0 && !hasEnded, prepared),
            Initialized(pod, status, prepared),
            isGated ? Because(ready, "ReadinessGatesNotReady", gates, hasEnded)
            : isOnTrial ? Because(ready, "MoveOnTrial", status.Message, hasEnded)
            : Because(ready, why, message, hasEnded),
            Because(Condition("ContainersReady", pod.Ready || isGated || isOnTrial, since), why, message, hasEnded),
            Condition("PodScheduled", true, admitted));
        if (!status.Ports.IsEmpty) conditions.Add(PortsChosen(status, prepared));
        return conditions;
    }

    /// <summary>A Pod's status has no field for ports.</summary>
    static JsonNode PortsChosen(AdmissionStatus status, WallTime since)
    {
        var condition = Condition("gossip.dev/FreePorts", true, since);
        condition["message"] = string.Join(',', status.Ports);
        return condition;
    }

    public static string Unplaced(PodView pod) => pod.Template.SchedulingGates.IsEmpty ? "Unschedulable" : "SchedulingGated";

    /// <summary>Final: a sidecar that starts again later changes nothing.</summary>
    static JsonObject Initialized(PodView pod, AdmissionStatus status, WallTime prepared)
    {
        var since = prepared;
        var missing = new List<ContainerSpec>();
        foreach (var spec in pod.Template.InitContainers)
        {
            var state = PodStatus.StateOf(spec, status);
            if (spec.Role == ContainerRole.Init ? state is { Ready: true } : state is { Started: true })
            {
                if (state!.Value.Since.UnixMilliseconds > since.UnixMilliseconds) since = state.Value.Since;
            }
            else missing.Add(spec);
        }
        var mainRan = pod.Template.Containers
            .Any(spec => PodStatus.StateOf(spec, status) is { } state
                && (state.Stage != ContainerStage.Waiting || state.Restarts > 0 || state.Last is not null));
        var condition = Condition("Initialized", missing.Count == 0 || mainRan, missing.Count == 0 ? since : prepared);
        if (pod.Phase == PodPhase.Succeeded) condition["reason"] = "PodCompleted";
        return Because(
            condition, "ContainersNotInitialized", $"containers with incomplete status: {Names(missing)}", pod.Phase == PodPhase.Succeeded);
    }

    static JsonObject Because(JsonObject condition, string reason, string message, bool hasEnded)
    {
        if ((string)condition["status"]! == "True") return condition;
        condition["reason"] = reason;
        if (!hasEnded) condition["message"] = message;
        return condition;
    }

    static JsonObject Condition(string type, bool holds, WallTime since) => new()
    {
        ["type"] = type,
        ["status"] = holds ? "True" : "False",
        ["lastProbeTime"] = null,
        ["lastTransitionTime"] = ShownTime.Of(since.UnixMilliseconds),
    };

    static string Names(IEnumerable<ContainerSpec> containers) => $"[{string.Join(' ', containers.Select(container => container.Name))}]";
}
