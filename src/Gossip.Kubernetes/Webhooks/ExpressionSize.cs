using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Webhooks;

/// <summary>Compiling takes time and memory in proportion to the text, so the text is what is limited.</summary>
static class ExpressionSize
{
    /// <summary>Several times what the largest known definitions have.</summary>
    public const int MaxCharacters = 400_000;

    /// <summary>The most memory that compiling takes for a character.</summary>
    public const int BytesPerCharacter = 200;

    /// <summary>The characters of all expressions and patterns of a definition, a policy or a webhook configuration.</summary>
    public static long Of(JsonNode? node)
    {
        long length = 0;
        if (node is JsonArray items)
            foreach (var item in items) length += Of(item);
        if (node is JsonObject fields)
            foreach (var (name, value) in fields)
            {
                var isSource = name is "rule" or "expression" or "messageExpression" or "valueExpression" or "pattern";
                length += isSource && value is JsonValue ? value.AsText().Length : Of(value);
            }
        return length;
    }
}
