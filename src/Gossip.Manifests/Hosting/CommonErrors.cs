using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Templates;
using Gossip.Formats.Score;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Hosting;

/// <summary>The usual mistakes that the API server rejects and a node would store, for a host app that has only its node.</summary>
static class CommonErrors
{
    public static IEnumerable<string> In(JsonObject document)
    {
        foreach (var (key, value) in document.Below("metadata", "labels").AsTexts())
            if ((Names.Key(key) ?? Names.Value(value)) is { } problem) yield return $"metadata.labels[{key}]: {problem}";
        if (IdleTimeout.AppliesTo(document["kind"].AsText())
            && document.Below("metadata", "annotations", IdleTimeout.Annotation) is { } idle && IdleTimeout.Parse(idle.AsText()) is null)
            yield return $"metadata.annotations[{IdleTimeout.Annotation}]: {IdleTimeout.Requirement}";
        if (PodTemplates.Of(document) is not { } template) yield break;
        if (template.Below("spec", "runtimeClassName").AsText() != RuntimeNames.Process
            && template.Below("spec", "containers")!.AsArray().Any(container => container.Below("image").AsText().Length == 0))
            yield return "a container has no image: set one, or set runtimeClassName: process and a command";
        if (document.Below("spec", "selector") is JsonObject selector
            && Selector.TryRead(JsonBytes.Of(selector), out _)?.Matches(Labels.Of(template.Below("metadata", "labels").AsTexts())) != true)
            yield return "spec.selector: does not match the template's labels: make them agree";
    }

    /// <summary>Null if the object may be replaced by the document.</summary>
    public static string? InChange(JsonObject? present, JsonObject document) => present.Below("immutable")?.ToJsonString() == "true"
        && Array.Find(["immutable", "data", "binaryData"], field => !JsonNode.DeepEquals(present![field], document[field])) is { } changed
            ? $"{changed}: is immutable: delete the object and create it again"
            : null;
}
