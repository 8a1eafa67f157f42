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
            PodKind or JobKind => Array.Exists(owners, IsWorkloadController) || owners.Length > 0 && HasEnded(shown),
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

    /// <summary>Restored without its status, it would repeat an operator's step, such as the creation of a database.</summary>
    static bool HasEnded(JsonObject shown) => shown.Below("status", "phase").AsText() is "Succeeded" or "Failed"
        || (shown.Below("status", "conditions") as JsonArray ?? [])
            .Any(one => one.Below("type").AsText() is "Complete" or "Failed" && one.Below("status").AsText() == "True");
}
