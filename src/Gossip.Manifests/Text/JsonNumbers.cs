using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Gossip.Kubernetes.Manifests;

/// <summary>Makes numbers that keep their text. Each needs a JSON document, so short ones share theirs: "0," would cost 200 bytes.</summary>
static class JsonNumbers
{
    static readonly JsonElement[] Short = [.. JsonElement.Parse($"[{string.Join(',', Enumerable.Range(0, 1_000))}]").EnumerateArray()];

    /// <param name="utf8">A number in JSON's grammar.</param>
    public static JsonValue Of(ReadOnlySpan<byte> utf8) =>
        utf8.Length <= 3 && int.TryParse(utf8, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? JsonValue.Create(Short[number])!
            : (JsonValue)JsonNode.Parse(utf8)!;
}
