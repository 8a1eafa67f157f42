using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Core.View;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <summary>A pod's <c>status</c>, from the admission that counts.</summary>
static class PodStatus
{
    public static JsonObject Of(PodView pod, ClusterIndex cluster)
    {
        var status = new JsonObject { ["phase"] = pod.Phase.ToString(), ["qosClass"] = Quality(pod.Template) };
        status["conditions"] = PodConditions.Of(pod, cluster);
        if (pod.Standing is not { } standing)
        {
            if (pod.PendingBecause.Length > 0)
                (status["reason"], status["message"]) = (PodConditions.Unplaced(pod), cluster.WhyPending(pod));
            if (pod.Written?.Failure is { } failure) (status["reason"], status["message"]) = (failure.Reason, failure.Message);
            if (pod.Error is { } error) (status["reason"], status["message"]) = ("Error", error);
            if (!pod.EarlierExitCodes.IsEmpty) status["containerStatuses"] = EndedEarlier(pod);
            return status;
        }
        if (standing.Status.Reason.Length > 0) status["reason"] = standing.Status.Reason;
        if (standing.Status.Message.Length > 0) status["message"] = standing.Status.Message;
        if (cluster.Node(standing.Node) is { } node)
        {
            status["hostIP"] = NodeKind.IpOf(node);
            status["hostIPs"] = new JsonArray(new JsonObject { ["ip"] = NodeKind.IpOf(node) });
        }
        if (pod.Ip.Length > 0)
        {
            status["podIP"] = pod.Ip;
            status["podIPs"] = new JsonArray(new JsonObject { ["ip"] = pod.Ip });
        }
        if (standing.Status.StartedAt.UnixMilliseconds > 0) status["startTime"] = Time(standing.Status.StartedAt);
        if (!pod.Template.InitContainers.IsEmpty) status["initContainerStatuses"] = Containers(pod.Template.InitContainers, standing);
        status["containerStatuses"] = Containers(pod.Template.Containers, standing);
        if (!pod.Template.EphemeralContainers.IsEmpty)
            status["ephemeralContainerStatuses"] = Containers(pod.Template.EphemeralContainers, standing);
        return status;

        JsonArray Containers(IEnumerable<ContainerSpec> specs, Admission standing) =>
            new([.. specs.Select(spec => (JsonNode)Container(spec, pod, standing.Status))]);
    }

    /// <summary>What the pod's next node will report, so that a service that has ended does not seem to wait for its start.</summary>
    static JsonArray EndedEarlier(PodView pod)
    {
        var states = pod.Template.Containers.Zip(pod.EarlierExitCodes, (spec, code) =>
            new ContainerState(spec.Name, ContainerStage.Terminated, 0, pod.CreatedAt, code, "", RecordedEnd.TakenOver));
        var status = AdmissionStatus.Admitted with { Containers = [.. states] };
        return new([.. pod.Template.Containers.Select(spec => (JsonNode)Container(spec, pod, status))]);
    }

    /// <summary>How a container does, as its node told last; nothing was told of one that is new.</summary>
    internal static ContainerState? StateOf(ContainerSpec spec, AdmissionStatus status)
    {
        foreach (var state in status.Containers)
            if (string.Equals(state.Name, spec.Name, StringComparison.Ordinal)) return state;
        return null;
    }

    /// <summary>The same, where one that is new waits.</summary>
    public static ContainerState ShownState(ContainerSpec spec, PodView pod, AdmissionStatus status) => StateOf(spec, status)
        ?? new(spec.Name, ContainerStage.Waiting, 0, default, 0, pod.Template.InitContainers.IsEmpty ? "" : "PodInitializing", "");

    public static string WaitingReason(in ContainerState state) => state.Reason.Length > 0 ? state.Reason : "ContainerCreating";

    public static string EndReason(int exitCode, string reason) => reason.Length > 0 ? reason : exitCode == 0 ? "Completed" : "Error";

    static JsonObject Container(ContainerSpec spec, PodView pod, AdmissionStatus status)
    {
        var state = StateOf(spec, status);
        var shown = new JsonObject
        {
            ["name"] = spec.Name,
            ["image"] = spec.Image,
            ["imageID"] = state?.ImageId ?? "",
            ["ready"] = state is { Ready: true } && spec.Role != ContainerRole.Ephemeral, // as in Kubernetes: nobody asks
            ["started"] = state is { Started: true },
            ["restartCount"] = state?.Restarts ?? 0,
            ["state"] = State(ShownState(spec, pod, status)),
            ["lastState"] = state?.Last is { } last ? Terminated(last.ExitCode, last.Reason, last.Message, last.StartedAt, last.At) : [],
        };
        if (state is { Id: { Length: > 0 } id }) shown["containerID"] = id;
        return shown;
    }

    static JsonObject State(in ContainerState state) => state.Stage switch
    {
        ContainerStage.Running => new JsonObject { ["running"] = new JsonObject { ["startedAt"] = Time(state.Since) } },
        ContainerStage.Terminated => Terminated(state.ExitCode, state.Reason, state.Message, state.StartedAt, state.Since),
        _ => Waiting(WaitingReason(state), state.Message),
    };

    static JsonObject Terminated(int exitCode, string reason, string message, WallTime from, WallTime at)
    {
        var ended = new JsonObject
        {
            ["exitCode"] = exitCode,
            ["reason"] = EndReason(exitCode, reason),
            ["finishedAt"] = Time(at),
        };
        if (from != default) ended["startedAt"] = Time(from);
        if (message.Length > 0) ended["message"] = message;
        return new JsonObject { ["terminated"] = ended };
    }

    static JsonObject Waiting(string reason, string message)
    {
        var waiting = new JsonObject { ["reason"] = reason };
        if (message.Length > 0) waiting["message"] = message;
        return new JsonObject { ["waiting"] = waiting };
    }

    /// <summary>Guaranteed when every container has what it may have at most, best effort when none asks for anything.</summary>
    public static string Quality(PodTemplate template) => Qos.ClassOf(template).ToString();

    static string Time(WallTime at) => ShownTime.Of(at.UnixMilliseconds);
}
