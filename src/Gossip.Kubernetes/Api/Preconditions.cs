using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Api;

/// <summary>Finds the conditions that a client has put on its write.</summary>
static class Preconditions
{
    static readonly string[] Fields = ["resourceVersion", "uid"];

    /// <param name="sent">A whole object, a merge patch, or the operations of a JSON patch.</param>
    public static bool AreIn(JsonNode? sent) =>
        sent is JsonArray operations ? operations.Any(IsCondition) : AreInMetadata(sent.Below("metadata"));

    static bool AreInMetadata(JsonNode? metadata) => Array.Exists(Fields, field => metadata.Below(field).AsText().Length > 0);

    static bool IsCondition(JsonNode? operation) => operation.Below("op").AsText() == "test" || operation.Below("path").AsText() switch
    {
        "" => AreInMetadata(operation.Below("value", "metadata")),
        "/metadata" => AreInMetadata(operation.Below("value")),
        "/metadata/resourceVersion" or "/metadata/uid" => operation.Below("value").AsText().Length > 0,
        _ => false,
    };
}
