using System.Text.Json.Nodes;
using Gossip.Core.Explain;
using Gossip.Core.KindPods;
using Gossip.Core.Ports;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Kinds.Showing;

namespace Gossip.Kubernetes.Dashboard.Rows;

enum PodRowState : byte { Pending, Starting, Ready, Unready, Failing, Terminating, Succeeded, Failed }

/// <summary>How a pod is doing.</summary>
/// <param name="Reason">One word, as in kubectl's STATUS column, or empty.</param>
/// <param name="Message">Empty for a pod without a node: its diagnosis is too costly for a row.</param>
readonly record struct PodRow(PodRowState State, string Reason = "", string Message = "")
{
    public const string NodeLost = "NodeLost";

    static readonly string[] StateNames = [.. Enum.GetNames<PodRowState>().Select(name => name.ToLowerInvariant())];

    public string StateName => StateNames[(int)State];

    public bool HasImageError => IsImageError(Reason);

    public static string KeyOf(PodView pod) => $"{pod.Namespace}/{pod.Name}";

    /// <summary>The same for a pod and its replacements.</summary>
    public static string SlotOf(PodView pod) => $"{pod.Namespace}/{pod.SlotName}";

    /// <summary>What a host app calls the pod: its kind and id, or its instance's name and key. Null for other pods.</summary>
    public static (string Kind, string Id)? IdOf(PodView pod, ClusterIndex cluster, Visitor visitor) =>
        pod.InstanceKey is { } key && visitor.May(Visitor.OnHosts("list", "instances"))
            ? (pod.Owner.Name, key)
            : PodIds.Of(pod, cluster.View);

    /// <summary>Its last status may say that it is ready, but nobody can confirm that.</summary>
    public static bool IsOnLostNode(PodView pod, ClusterIndex cluster) =>
        pod is { Standing: { } placement, HasEnded: false } && cluster.Node(placement.Node) is not { Member.HasPods: true };

    public static bool IsReady(PodView pod, ClusterIndex cluster) => pod.Ready && !IsOnLostNode(pod, cluster);

    public static int RestartsOf(PodView pod) => pod.Standing?.Status.Containers.Sum(container => container.Restarts) ?? 0;

    public static JsonNode ToJson(PodView pod, ClusterIndex cluster, Visitor visitor)
    {
        var row = Of(pod, cluster);
        var json = new JsonArray(KeyOf(pod), pod.Owner.ToString(), pod.NodeName, row.StateName, row.Reason, RestartsOf(pod));
        JsonNode? move = MoveDocuments.Move(Why.MoveOf(pod, cluster.View) ?? Why.LossOf(pod, cluster.View));
        var hasOwnName = pod.Name != pod.SlotName;
        var ofKind = IdOf(pod, cluster, visitor);
        if (move is not null || hasOwnName || ofKind is not null) json.Add(move);
        if (hasOwnName || ofKind is not null) json.Add((JsonNode)SlotOf(pod));
        if (ofKind is var (kind, id)) json.Add((JsonNode)new JsonArray(kind, id));
        return json;
    }

    public static PodRow Of(PodView pod, ClusterIndex cluster)
    {
        // First, because a container that ends on SIGTERM has an exit code, and that is no failure.
        if (pod.Deleting || pod.Standing is { IsDraining: true }) return new(PodRowState.Terminating);
        if (pod.Phase == PodPhase.Succeeded) return new(PodRowState.Succeeded, PodReasons.Completed);
        if (pod.Phase == PodPhase.Failed) return OfFailed(pod);
        if (pod.Standing is not { Status: var status })
            return new(PodRowState.Pending, IsHeldBack(pod) ? PodConditions.Unplaced(pod) : "");
        if (IsOnLostNode(pod, cluster)) return new(PodRowState.Unready, NodeLost, $"its node {pod.NodeName} does not respond");
        if (status.Ready) return new(PodRowState.Ready);
        foreach (var container in status.Containers)
            if (IsFailing(container) && pod.Template.Find(container.Name) is not { Role: ContainerRole.Ephemeral })
                return new(PodRowState.Failing, ReasonOf(container), Describe(container));
        return new(pod.Phase == PodPhase.Pending ? PodRowState.Starting : PodRowState.Unready, status.Reason, status.Message);
    }

    public static string Describe(in ContainerState container) => container switch
    {
        { Stage: ContainerStage.Terminated } => Exit(container.Name, container.ExitCode, container.Reason, container.Message),
        { Last: { } last } when container.Reason == PodReasons.CrashLoopBackOff || !IsFailing(container) =>
            Exit(container.Name, last.ExitCode, last.Reason, last.Message),
        _ => $"container {container.Name}: {(container.Message.Length > 0 ? container.Message : container.Reason)}",
    };

    /// <summary>Other pods without a node only wait for their auction.</summary>
    static bool IsHeldBack(PodView pod) => pod.HasFailedScheduling || !pod.Template.SchedulingGates.IsEmpty;

    static string Exit(string container, int code, string reason, string message) => $"container {container} exited with code {code}"
        + (reason is "" or PodReasons.Error or PodReasons.Completed ? "" : $" ({reason})") + (message.Length > 0 ? $": {message}" : "");

    static PodRow OfFailed(PodView pod)
    {
        if (pod.Error is { } error) return new(PodRowState.Failed, PodReasons.Error, error);
        if (pod.Standing?.Status is { Reason.Length: > 0 } status) return new(PodRowState.Failed, status.Reason, status.Message);
        foreach (var container in pod.Standing?.Status.Containers ?? [])
            if (IsFailing(container)) return new(PodRowState.Failed, ReasonOf(container), Describe(container));
        return new(PodRowState.Failed, PodReasons.Error, "it has failed");
    }

    static string ReasonOf(in ContainerState container) => container.Reason.Length > 0 ? container.Reason : PodReasons.Error;

    static bool IsFailing(in ContainerState container) => container.Stage switch
    {
        ContainerStage.Terminated => container.ExitCode != 0,
        ContainerStage.Waiting => container.Reason is PodReasons.CrashLoopBackOff || IsImageError(container.Reason)
            || container.Reason.EndsWith(PodReasons.Error, StringComparison.Ordinal),
        _ => false,
    };

    static bool IsImageError(string reason) =>
        reason is PodReasons.ErrImagePull or PodReasons.ImagePullBackOff or ImageUnavailable.NeverPulled or ImageUnavailable.InvalidName;
}
