using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <summary>
/// A pod template that webhooks have mutated carries the one that the user wrote, in an annotation. Nodes run the first. Workloads and
/// their revisions show the second, as in Kubernetes, so that there is no diff and no sidecar is injected twice.
/// </summary>
static class OriginalTemplate
{
    const string Annotation = "admission.gossip.dev/original-template";

    public static bool IsIn(JsonNode? template) => template.Below("metadata", "annotations", Annotation) is not null;

    /// <summary>Null for a template that was not mutated.</summary>
    public static JsonObject? Of(JsonNode? template)
    {
        try
        {
            return IsIn(template) ? JsonNode.Parse(template.Below("metadata", "annotations", Annotation).AsText()) as JsonObject : null;
        }
        catch (JsonException)
        {
            return null; // written through a node of an earlier release
        }
    }

    public static JsonObject AsWritten(ReadOnlyMemory<byte> stored)
    {
        var template = (JsonObject)JsonNode.Parse(stored.Span)!;
        return Of(template) ?? template;
    }

    public static JsonObject Add(JsonObject mutated, JsonObject original)
    {
        var sorted = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(sorted)) CanonicalJson.Write(JsonElement.Parse(JsonBytes.Of(original)), writer);
        (mutated["metadata"]!["annotations"] ??= new JsonObject())[Annotation] = Encoding.UTF8.GetString(sorted.WrittenSpan);
        return mutated;
    }

    /// <summary>A copy without the annotation. A client that sends one could otherwise hide what its pods run.</summary>
    public static JsonObject Without(JsonObject template)
    {
        var copy = (JsonObject)template.DeepClone();
        if (copy.Below("metadata", "annotations") is JsonObject all && all.Remove(Annotation) && all.Count == 0)
            copy["metadata"]!.AsObject().Remove("annotations");
        return copy;
    }

    /// <summary>Puts the original template back into a workload, and returns the workload.</summary>
    public static JsonObject Restore(ServedKind kind, JsonObject root)
    {
        if (kind.PodOf(root) is { Prefix.Length: > 0, Template: var template } && Of(template) is { } original)
            template.Parent!["template"] = original;
        return root;
    }
}
