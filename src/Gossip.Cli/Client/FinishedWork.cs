using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Templates;
using Gossip.Formats;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Cli.Client;

/// <summary>Gives the documents of a backup their <see cref="FinishedMark"/>. It must see the pods before their workloads.</summary>
sealed class FinishedWork
{
    /// <summary>A higher code stands for a failed start or a signal, so the service has not finished its work.</summary>
    const int MaxOwnExitCode = 125;

    /// <summary>The pods of Compose services and units that may end.</summary>
    readonly List<JsonObject> remaining = [];

    /// <param name="shown">An object of a built-in kind, with its status.</param>
    /// <param name="document">What the backup has of it; null for nothing.</param>
    public void Mark(string kind, JsonObject shown, JsonObject? document)
    {
        if (kind == PodKind.Kind && shown.Annotation(RestartAnnotations.RemainKey) == "true") remaining.Add(shown);
        if (document?["metadata"] is not JsonObject metadata) return;

        // A service that was restored as ended may have been started since.
        if (kind == DeploymentKind.Kind) (metadata["annotations"] as JsonObject)?.Remove(FinishedMark.Key);
        var end = kind switch
        {
            PodKind.Kind or JobKind.Kind => DerivedObjects.EndOf(shown),
            DeploymentKind.Kind => EndOfService(shown),
            _ => null,
        };
        if (end is null) return;
        metadata["annotations"] ??= new JsonObject();
        metadata["annotations"]![FinishedMark.Key] = end;
    }

    /// <summary>Null unless all its replicas have ended.</summary>
    string? EndOfService(JsonObject deployment)
    {
        if (deployment.Below("spec", "selector", "matchLabels") is not JsonObject { Count: > 0 } selector) return null;
        var space = deployment.Below("metadata", "namespace").AsText();
        var pods = remaining.FindAll(pod => pod.Below("metadata", "namespace").AsText() == space
            && selector.All(label => pod.Label(label.Key) == label.Value.AsText()));
        var codes = pods.SelectMany(ExitCodesOf).ToList();
        var hasAllPods = pods.Count > 0 && pods.Count >= deployment.Below("spec", "replicas").AsInteger();
        if (!hasAllPods || !codes.TrueForAll(code => code <= MaxOwnExitCode)) return null;
        return codes.TrueForAll(code => code == 0) ? FinishedMark.Complete : FinishedMark.Failed;
    }

    /// <summary>Null stands for a container that has not ended.</summary>
    static IEnumerable<long?> ExitCodesOf(JsonObject pod) => (pod.Below("status", "containerStatuses") as JsonArray ?? [])
        .Select(status => IsIdleOneshot(pod, status) ? 0 : status.Below("state", "terminated", "exitCode").AsInteger()).DefaultIfEmpty();

    /// <summary>
    /// With <c>RemainAfterExit=</c> the pod runs on after its commands have succeeded. A unit with stop commands keeps something active,
    /// such as a tunnel, which a restore must bring back.
    /// </summary>
    static bool IsIdleOneshot(JsonObject pod, JsonNode? status)
    {
        if (pod.Label(PodRelations.UnitLabel).Length == 0 || !status.FlagOrFalse("ready")) return false;
        var container = (pod.Below("spec", "containers") as JsonArray)?.FirstOrDefault();
        var settings = (container.Below("args") as JsonArray ?? []).Select(word => word.AsText()).ToList();
        return settings.Contains("Type=oneshot") && !settings.Exists(word => word.StartsWith("ExecStop", StringComparison.Ordinal));
    }
}
