using System.Text.Json.Nodes;
using Gossip.Core.Network;
using Gossip.Formats;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Manifests;
using Gossip.Node.Workloads;

namespace Gossip.Cli.Client;

/// <summary>What a backup leaves out because the cluster makes it from other objects, or because it belongs to one run.</summary>
static class DerivedObjects
{
    public static bool Includes(JsonObject shown, string apiVersion, string kind)
    {
        var owners = OwnersOf(shown);
        // A leader's lock that outlived its pod would never be released.
        if (owners.Length > 0 && Array.TrueForAll(owners, owner => ServedKinds.Of(owner) is PodKind)) return true;
        return ServedKinds.Find(apiVersion, kind) switch
        {
            PodKind or JobKind => Array.Exists(owners, IsWorkloadController) || owners.Length > 0 && EndOf(shown) is not null,
            ReplicaSetKind or ControllerRevisionKind => Array.Exists(owners, IsWorkloadController),
            ServiceKind => owners.Length > 0 && shown.Annotation(Declaration.TextAnnotation).Length > 0,
            EndpointsKind => shown.Label(EndpointsKind.ManagedBy) == EndpointsKind.Controller,
            EndpointSliceKind => owners.Length > 0
                && shown.Label(GivenEndpoints.ManagedBy) is GivenEndpoints.SliceController or GivenEndpoints.MirrorController,
            _ => false,
        };
    }

    public static JsonObject[] OwnersOf(JsonNode? root) =>
        [.. (root.Below("metadata", "ownerReferences") as JsonArray ?? []).OfType<JsonObject>()];

    static bool IsWorkloadController(JsonObject owner) => owner["controller"]?.ToJsonString() == "true"
        && (ServedKinds.Of(owner) is WorkloadKind or CronJobKind || owner["apiVersion"].AsText() == Core.Kinds.InstanceSetKind.ApiVersion);

    /// <summary>How a Job or pod has ended, as a <see cref="Core.Kinds.FinishedMark"/>; null if it has not.</summary>
    public static string? EndOf(JsonObject shown) => shown.Below("status", "phase").AsText() switch
    {
        "Succeeded" => Core.Kinds.FinishedMark.Complete,
        "Failed" => Core.Kinds.FinishedMark.Failed,
        _ => (shown.Below("status", "conditions") as JsonArray ?? []).Where(one => one.Below("status").AsText() == "True")
            .Select(one => one.Below("type").AsText()).FirstOrDefault(type => type is "Complete" or "Failed"),
    };
}
