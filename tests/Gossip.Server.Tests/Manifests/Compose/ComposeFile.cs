using System.Text;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Tests.Compose;

/// <summary>Short ways to convert a Compose file, and to look at the result. The project is called <c>app</c>.</summary>
static class ComposeFile
{
    public static Converted Convert(string text, params (string Path, string Text)[] others) => Converted.Of(
        others.Aggregate(new MemoryFiles().Add("compose.yaml", text), (files, file) => files.Add(file.Path, file.Text)), ["compose.yaml"]);

    /// <summary>The service <c>web</c> with these keys, in flow style on line 3.</summary>
    public static Converted Web(string keys, string rest = "", params (string Path, string Text)[] others) =>
        Convert($"services:\n  web:\n    {{image: web, {keys}}}\n{rest}", others);

    public static JsonNode Template(this Converted converted, string name = "web", string kind = "Deployment") =>
        converted[kind, name].Below("spec", "template")!;

    /// <summary>The value at a path such as <c>spec/ports/0</c> as JSON with single quotes, or empty.</summary>
    public static string At(this JsonNode? node, string path) => path.Split('/')
        .Aggregate(node, (at, step) => at is JsonArray list ? list[int.Parse(step)] : at?[step.Replace('~', '/')]) is { } found
        ? Encoding.UTF8.GetString(JsonBytes.Plain(found)).Replace('"', '\'')
        : "";
}
