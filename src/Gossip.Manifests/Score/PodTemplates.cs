using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Score;

/// <summary>What the pods of workloads and of components have in common.</summary>
static class PodTemplates
{
    const string DependsOn = "gossip.dev/depends-on", ConfigChecksum = "gossip.dev/config-checksum";

    /// <summary>Null if the object makes no pods.</summary>
    public static JsonObject? Of(JsonObject root) => In(root).FirstOrDefault();

    /// <summary>An object that has not been validated can have more than one.</summary>
    public static IEnumerable<JsonObject> In(JsonObject root) =>
        new[] { root, root.Below("spec", "template"), root.Below("spec", "jobTemplate", "spec", "template") }.OfType<JsonObject>()
            .Where(template => template.Below("spec", "containers") is JsonArray);

    /// <summary>Whether it is a ConfigMap or Secret with values of its own, and not only generated ones.</summary>
    public static bool HasContent(JsonObject root) =>
        root["kind"].AsText() is "ConfigMap" or "Secret" && (root["data"] ?? root["stringData"] ?? root["binaryData"]) is not null;

    public static bool HasSecretContent(JsonObject root) => root["kind"].AsText() == "Secret" && HasContent(root);

    /// <param name="waitsFor">Services that must be ready before the pod starts.</param>
    /// <param name="configuration">A change of these replaces the pod.</param>
    public static void Annotate(JsonObject template, IEnumerable<string> waitsFor, IEnumerable<JsonObject> configuration)
    {
        var own = template.Annotation(DependsOn).Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        if (own.Union(waitsFor.Select(service => $"svc/{service}")).ToArray() is [_, ..] services)
            template.WithAnnotation(DependsOn, string.Join(',', services));
        if (new JsonArray([.. configuration.Select(each => (JsonNode)ObjectMeta.HashOf(each))]) is { Count: > 0 } hashes)
            template.WithAnnotation(ConfigChecksum, ObjectMeta.HashOf(hashes));
    }
}
