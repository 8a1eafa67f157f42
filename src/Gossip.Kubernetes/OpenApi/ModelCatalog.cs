using System.IO.Compression;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Gossip.Kubernetes.OpenApi;

/// <summary>
/// The models of Kubernetes 1.32 as OpenAPI v3 schemas, without descriptions. The .NET types lack their names, required fields and
/// merge markers. Read when a client first requests a document.
/// </summary>
static class ModelCatalog
{
    static readonly Lazy<Dictionary<string, byte[]>> All = new(Load);

    static readonly Lazy<ILookup<string, string>> ByShortName = new(() => Names.ToLookup(name => name[(name.LastIndexOf('.') + 1)..]));

    public static IEnumerable<string> Names => All.Value.Keys;

    /// <summary>A copy; null for a model that 1.32 lacks.</summary>
    public static JsonObject? Find(string name) => All.Value.TryGetValue(name, out var json) ? JsonNode.Parse(json)!.AsObject() : null;

    /// <summary>The full name, such as <c>io.k8s.api.core.v1.Event</c>; null for a model that 1.32 lacks.</summary>
    /// <param name="group">Such as <c>core</c>. Empty if only one group has such a model.</param>
    public static string? NameOf(string group, string version, string shortName) =>
        ByShortName.Value[shortName].FirstOrDefault(name => name.EndsWith($"{group}.{version}.{shortName}", StringComparison.Ordinal));

    static Dictionary<string, byte[]> Load()
    {
        using var packed = typeof(ModelCatalog).Assembly.GetManifestResourceStream("models.json.gz")!;
        using var json = new GZipStream(packed, CompressionMode.Decompress);
        using var models = JsonDocument.Parse(json);
        return models.RootElement.EnumerateObject()
            .ToDictionary(model => model.Name, model => System.Text.Encoding.UTF8.GetBytes(model.Value.GetRawText()));
    }
}
