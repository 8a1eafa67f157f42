using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace Gossip.Kubernetes.Manifests;

/// <summary>Writes JSON trees as UTF-8.</summary>
static class JsonBytes
{
    static readonly JsonTreeContext Relaxed = new(new JsonSerializerOptions { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping });

    /// <summary>The options of <see cref="Plain"/>.</summary>
    public static JsonSerializerOptions PlainOptions => Relaxed.Options;

    /// <summary>With the default escapes, which include all of non-ASCII.</summary>
    public static byte[] Of(JsonNode? node) => JsonSerializer.SerializeToUtf8Bytes(node!, JsonTreeContext.Default.JsonNode);

    /// <summary>Text as people write it; the escapes of HTML are of no use here.</summary>
    public static byte[] Plain(JsonNode? node) => JsonSerializer.SerializeToUtf8Bytes(node!, Relaxed.JsonNode);
}

[JsonSerializable(typeof(JsonNode))]
sealed partial class JsonTreeContext : JsonSerializerContext;
