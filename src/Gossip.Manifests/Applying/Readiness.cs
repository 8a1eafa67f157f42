using System.Text.Json.Nodes;
using Gossip.Core.Explain;
using Gossip.Core.Kinds;
using Gossip.Core.Network;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Applying;

enum ReadyState : byte
{
    Waiting,
    Ready,

    /// <summary>Waiting longer will not help.</summary>
    Failed,
}

/// <summary>Whether a workload or a load balancer runs as it was applied.</summary>
/// <param name="Message">How far it is, and what holds it up.</param>
sealed record Readiness(ReadyState State, string Message)
{
    /// <summary>Null if it is ready, or no container of the new version has been started.</summary>
    public PodTrouble? Trouble { get; init; }

    /// <summary>The pods of the new version that remain after their containers have ended.</summary>
    public IReadOnlyList<string> EndedPods { get; init; } = [];

    public JsonObject ToJson() => new()
    {
        ["state"] = State.ToString(),
        ["message"] = Message,
        ["endedPods"] = new JsonArray([.. EndedPods.Select(pod => (JsonNode)pod)]),
        ["trouble"] = Trouble is null ? null : new JsonObject
        {
            ["kind"] = Trouble.Kind.ToString(),
            ["pod"] = Trouble.Pod,
            ["container"] = Trouble.Container,
            ["starts"] = Trouble.Starts,
            ["graceSeconds"] = Trouble.GraceSeconds,
        },
    };

    public static Readiness Read(JsonNode json)
    {
        var trouble = json.Below("trouble");
        return new(Enum.TryParse<ReadyState>(json.Below("state").AsText(), out var state) ? state : default, json.Below("message").AsText())
        {
            EndedPods = [.. (json.Below("endedPods") as JsonArray ?? []).Select(pod => pod.AsText())],
            Trouble = Enum.TryParse<TroubleKind>(trouble.Below("kind").AsText(), out var kind)
                ? new(kind, trouble.Below("pod").AsText(), trouble.Below("container").AsText(),
                    (int)(trouble.Below("starts").AsInteger() ?? 0), trouble.Below("graceSeconds").AsInteger() ?? 0)
                : null,
        };
    }

    /// <summary>Other objects are ready as soon as they are written.</summary>
    public static bool AppliesTo(string kind) =>
        kind is "Deployment" or "StatefulSet" or "DaemonSet" or "ReplicaSet" or "ReplicationController" or "Job" or "Pod" or "Service";

    public static Readiness Of(ObjectName name, ClusterView view)
    {
        if (view.ObjectIndex.Find(name) is not { Deleting: false } held) return new(ReadyState.Waiting, "does not exist");
        PodView[] pods = [.. view.PodsOf(held.Uid).Where(pod => !pod.Deleting)];
        var template = held[Fields.Template] is { } json ? PodTemplateReader.TryRead(json, out _)?.Hash : null;
        // A Deployment replaces the pods that it has adopted, and other kinds keep them.
        var current = name.Kind is "Job" or "Pod" || !RollsOutFully(held)
            ? pods
            : Array.FindAll(pods, pod => pod.OwnerUid == held.Uid ? pod.Id.Template == template : name.Kind != "Deployment");
        var readiness = name.Kind switch
        {
            "Service" => (FloatingAssignment.Of(view).Services.TryGetValue(name, out var floating)
                    ? floating.Message
                    : LoadBalancers.Judge(view).GetValueOrDefault(name)) is { Length: > 0 } taken
                ? new(ReadyState.Failed, taken)
                : new(ReadyState.Ready, "has its ports"),
            "Job" => OfJob(held, pods, view),
            "Pod" => pods switch
            {
                [{ Phase: PodPhase.Failed } failed, ..] => new(ReadyState.Failed, WhyNotReady(failed, view)),
                [{ Ready: true } or { Phase: PodPhase.Succeeded }, ..] => new(ReadyState.Ready, "ready"),
                _ => new(ReadyState.Waiting, $"not ready{Cause(pods, view)}"),
            },
            _ => OfReplicas(held, pods, current, template, view),
        };
        return readiness with
        {
            Trouble = readiness.State == ReadyState.Ready ? null : PodTrouble.Of(current),
            EndedPods = [.. current.Where(HasEnded).Select(pod => pod.Name)],
        };
    }

    static Readiness OfJob(ObjectView job, PodView[] pods, ClusterView view) => job.Job switch
    {
        { EndedAt: not null, Failure: "" } => new(ReadyState.Ready, "completed"),
        { EndedAt: not null } ended => new(ReadyState.Failed, $"failed: {ended.Message}{Cause(pods, view)}"),
        _ when IsTrue(job, "spec.suspend") => new(ReadyState.Ready, "suspended"),
        _ => new(ReadyState.Waiting, $"not completed{Cause(pods, view)}"),
    };

    static Readiness OfReplicas(ObjectView held, PodView[] pods, PodView[] current, ulong? template, ClusterView view)
    {
        if (held.IsAsleep) return new(ReadyState.Ready, SleepStatus.AsleepMessage);
        var isDaemon = held.Name.Kind == "DaemonSet";
        var wanted = isDaemon ? pods.DistinctBy(pod => pod.Id.Key).Count() : WorkloadSpec.ReadReplicas(held[Fields.Replicas] ?? default);
        var ready = current.Count(pod => pod.Ready);
        if (isDaemon && wanted == 0) return new(ReadyState.Ready, "matches no node");
        var count = $"{ready} of {wanted} pods ready";
        if (held.Rollout is { Failed: not 0 } rollout && rollout.Failed == template && ready < wanted)
            return new(ReadyState.Failed, $"{count}; the rollout failed: {rollout.Failure}");
        // A pod that remains after its container has ended will never be ready.
        PodView[] ended = [.. current.Where(HasEnded)];
        if (ended.FirstOrDefault(pod => ExitCode(pod) is not (0 or Units.UnitRunner.Skipped)) is { } failed)
            return new(ReadyState.Failed, $"ended with exit code {ExitCode(failed)}; {WhyNotReady(failed, view)}");
        if (ended.Length > 0) (ready, count) = (ready + ended.Length, $"{count}, {ended.Length} ended");
        if (ready < wanted) return new(ReadyState.Waiting, count + Cause(current.Length > 0 ? current : pods, view));
        if (pods.Length > current.Length) return new(ReadyState.Waiting, $"{count}; old pods are still running");
        return new(ReadyState.Ready, count);
    }

    static bool HasEnded(PodView pod) => RestartAnnotations.Remains(pod.Template.Annotations) && ExitCode(pod) is not null;

    static int? ExitCode(PodView pod) =>
        pod.Standing is { Status.Containers: [.., { Stage: ContainerStage.Terminated } last] } ? last.ExitCode : null;

    /// <summary>These settings keep old pods on purpose.</summary>
    public static bool RollsOutFully(ObjectView held)
    {
        var strategy = held["spec.updateStrategy"] is { } json ? JsonNode.Parse(json.Span) as JsonObject : null;
        return !IsTrue(held, "spec.paused") && strategy?["type"]?.ToString() != "OnDelete"
            && (strategy?["rollingUpdate"] as JsonObject)?["partition"]?.ToString() is null or "0";
    }

    static bool IsTrue(ObjectView held, string path) => held[path]?.Span.SequenceEqual("true"u8) == true;

    static string Cause(PodView[] pods, ClusterView view) =>
        pods.FirstOrDefault(pod => !pod.Ready && pod.Phase != PodPhase.Succeeded) is { } first ? $"; {WhyNotReady(first, view)}" : "";

    static string WhyNotReady(PodView pod, ClusterView view)
    {
        if (pod.Standing is not { Status: var status }) return $"{pod.Name}: {Why.Explain(pod, view).Headline}";
        var reasons = status.Containers.Where(container => container.Reason is not ("" or "Completed" or "PodInitializing"))
            .Select(container => $"{container.Reason}: {container.Message}".TrimEnd(':', ' ')).Append(status.Message);
        var probe = view.Events.LastOrDefault(seen =>
            seen.Reason == "Unhealthy" && seen.About == new ObjectName("Pod", pod.Namespace, pod.Name));
        return $"{pod.Name} on {pod.NodeName}: {reasons.FirstOrDefault(reason => reason.Length > 0) ?? probe?.Message ?? "starting"}";
    }
}
