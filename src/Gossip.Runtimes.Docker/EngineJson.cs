using System.Text.Json.Nodes;

namespace Gossip.Runtimes.Docker;

/// <summary>A part of an engine's response. One that is absent, as many are on Podman or an older Docker, reads as empty.</summary>
sealed class EngineJson(JsonNode? node)
{
    public EngineJson this[string field] => new((node as JsonObject)?[field]);

    public string Text => node is JsonValue value && value.TryGetValue(out string? text) ? text : "";

    public bool IsTrue => node is JsonValue value && value.TryGetValue(out bool holds) && holds;

    public long? Number => node is JsonValue value && value.TryGetValue(out long number) ? number : null;

    public string[] Keys => node is JsonObject fields ? [.. fields.Select(one => one.Key)] : [];

    public EngineJson[] Items => node is JsonArray items ? [.. items.Select(item => new EngineJson(item))] : [];

    /// <summary>Whether it is a list that has this text.</summary>
    public bool Has(string text) => Array.Exists(Items, item => item.Text == text);
}
