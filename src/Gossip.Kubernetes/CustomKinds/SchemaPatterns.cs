using System.Text.Json.Nodes;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Cel.Patterns;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.CustomKinds;

/// <summary>The patterns of a definition are valid in Go's syntax.</summary>
static class SchemaPatterns
{
    public static List<FieldError> Problems(JsonObject definition)
    {
        var problems = new List<FieldError>();
        var versions = definition.Below("spec", "versions") as JsonArray ?? [];
        for (var i = 0; i < versions.Count; i++)
            Visit(versions[i].Below("schema", "openAPIV3Schema"), $"spec.versions[{i}].schema.openAPIV3Schema", problems);
        return problems;
    }

    static void Visit(JsonNode? node, string field, List<FieldError> problems)
    {
        if (node is not JsonObject schema || problems.Count >= Findings.Max) return;
        if (schema["pattern"].AsText() is { Length: > 0 } pattern && Pattern.ProblemOf(pattern) is { } problem)
            problems.Add(FieldError.Invalid($"{field}.pattern", pattern, $"must be a valid regular expression, but isn't: {problem}"));
        foreach (var (key, inner) in schema)
        {
            if (key is "items" or "additionalProperties" or "not") Visit(inner, $"{field}.{key}", problems);
            if (key is "allOf" or "anyOf" or "oneOf" && inner is JsonArray choices)
                for (var i = 0; i < choices.Count; i++) Visit(choices[i], $"{field}.{key}[{i}]", problems);
            if (key == "properties" && inner is JsonObject properties)
                foreach (var (name, property) in properties) Visit(property, $"{field}.properties[{Names.Shorten(name)}]", problems);
        }
    }
}
