using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Gossip.Kubernetes.Manifests;

/// <summary>Makes numbers that keep their text. That takes a JSON document of 200 bytes, so short ones share theirs.</summary>
static class JsonNumbers
{
    static readonly JsonElement[] Short = [.. JsonElement.Parse($"[{string.Join(',', Enumerable.Range(0, 1_000))}]").EnumerateArray()];

    /// <param name="utf8">A number in JSON's grammar.</param>
    public static JsonValue Of(ReadOnlySpan<byte> utf8) =>
        utf8.Length <= 3 && int.TryParse(utf8, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? JsonValue.Create(Short[number])!
            : (JsonValue)JsonNode.Parse(utf8)!;
}
