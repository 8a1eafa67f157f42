using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Tests.Score;

/// <summary>Short ways to write Score files and to look into what they become.</summary>
static class ScoreFiles
{
    /// <param name="resources">The entries of a flow mapping, on line 5.</param>
    /// <param name="container">More entries of the container <c>main</c>, on line 4.</param>
    public static string Workload(string name, string resources = "", string container = "") => $$"""
        apiVersion: score.dev/v1b1
        metadata: { name: {{name}} }
        service: { ports: { http: { port: 80, targetPort: 8080 } } }
        containers: { main: { image: "shop:1", {{container}} } }
        resources: { {{resources}} }
        """;

    /// <param name="spec">The entries of a flow mapping, on line 4.</param>
    public static string Component(string name, string spec) => $$"""
        apiVersion: gossip.dev/v1
        kind: Component
        metadata: { name: {{name}} }
        spec: { {{spec}} }
        """;

    public static Converted Convert(params string[] documents) => Convert([], documents);

    public static Converted Convert(Inventory[] applied, params string[] documents) => ConvertIn(null, applied, documents);

    public static Converted ConvertIn(string? @namespace, Inventory[] applied, params string[] documents) => Converted.Of(
        new MemoryFiles().Add("score.yaml", string.Join("\n---\n", documents)), ["score.yaml"], new() { Namespace = @namespace }, applied);

    public static JsonObject[] OfKind(this Converted converted, string kind) =>
        [.. converted.Valid().Objects.Where(root => root["kind"].AsText() == kind)];

    public static string Name(this JsonObject root) => root.Below("metadata", "name").AsText();

    public static JsonObject Template(this JsonObject workload) => workload.Below("spec", "template")!.AsObject();

    public static JsonNode Container(this JsonObject workload) => workload.Template().Below("spec", "containers")![0]!;

    public static string WaitsFor(this JsonObject workload) => workload.Template().Annotation("gossip.dev/depends-on");

    /// <summary>The variables as a node resolves them, with <c>&lt;SECRET/KEY&gt;</c> as the value of each secret.</summary>
    public static Dictionary<string, string> Variables(this JsonObject workload)
    {
        var values = new Dictionary<string, string>();
        foreach (var variable in workload.Container()["env"]!.AsArray())
            values[variable!["name"].AsText()] = variable.Below("valueFrom", "secretKeyRef") is { } secret
                ? $"<{secret["name"]}/{secret["key"]}>"
                : Core.Pods.Configuration.Expansion.Expand(variable["value"]!.GetValue<string>(), values);
        return values;
    }

    public static void AssertJson(string expected, JsonNode? actual) =>
        Assert.True(JsonNode.DeepEquals(JsonNode.Parse(expected.Replace('\'', '"')), actual), actual?.ToJsonString());

    public static string Example(string file) => File.ReadAllText(Path.Combine(Manual.Repository, "examples", "score", file));
}
