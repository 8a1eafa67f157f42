using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Gossip.Formats.Score;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Tests.Score;

/// <summary>Score's own schema and examples.</summary>
[SystemTest]
public sealed partial class ScoreCorpusTests
{
    readonly string corpus = FormatCorpus.DirectoryOf("score");

    [Fact]
    public void Every_key_of_the_schema_has_a_rule()
    {
        var schema = JsonNode.Parse(File.ReadAllText(Path.Combine(corpus, "spec", "score-v1b1.json")))!;
        var rules = ScoreKeys.Schema.Rules;
        string[] whole = [.. rules.Where(rule => rule.HasNoEffect).Select(rule => $"{rule.Key}.")];

        var keys = Keys(schema, "").Where(key => !whole.Any(key.StartsWith)).Distinct().Order(StringComparer.Ordinal);

        var lists = rules.Where(rule => rule.Shape == Shape.Texts).Select(rule => $"{rule.Key}.*");
        Assert.Equal(keys, rules.Select(rule => rule.Key).Concat(lists).Except(["metadata.*"]).Order(StringComparer.Ordinal));

        IEnumerable<string> Keys(JsonNode node, string prefix)
        {
            if (node["$ref"] is { } reference) node = schema["$defs"]![reference.AsText().Split('/')[^1]]!;
            var named = (node["properties"] as JsonObject ?? []).Select(entry => (entry.Key, Node: entry.Value!));
            var any = new[] { node["additionalProperties"], node["items"] }.OfType<JsonObject>()
                .Select(each => (Key: "*", Node: (JsonNode)each));
            var parts = new[] { node["oneOf"], node["allOf"] }.OfType<JsonArray>().SelectMany(each => each);
            return named.Concat(any).SelectMany(each => Keys(each.Node, $"{prefix}{each.Key}.").Prepend(prefix + each.Key))
                .Concat(parts.SelectMany(part => Keys(part!, prefix)));
        }
    }

    [Fact]
    public void Every_file_converts_or_lacks_a_component_or_a_file()
    {
        var files = Directory.GetFiles(corpus, "*.yaml", SearchOption.AllDirectories);
        var results = files.ToDictionary(file => file, file => Converted.Of(new DiskFiles(), [.. Peers(file), file], builds: new()));

        Assert.Equal(62, files.Length);
        Assert.All(results.Values.SelectMany(each => each.Errors), error => Assert.Matches(Lack(), error));
        Assert.All(results.Values.SelectMany(each => each.Warnings),
            warning => Assert.Matches(@":\d+:\d+: (resources|containers|metadata)\.", warning));
        Assert.Equal(55, results.Values.Count(each => each.Errors.Length == 0));

        // This one names a port of the workload beside it.
        static string[] Peers(string file) =>
            file.EndsWith("scoreB.yaml", StringComparison.Ordinal) ? [file.Replace("scoreB", "scoreA")] : [];
    }

    [Fact]
    public void Those_that_lack_a_component_convert_once_it_is_published()
    {
        foreach (var file in Directory.GetFiles(corpus, "*.yaml", SearchOption.AllDirectories))
        {
            var errors = Converted.Of(new DiskFiles(), [file], builds: new()).Errors;
            var types = errors.Select(error => Lack().Match(error).Groups["type"].Value).Except([""]).ToArray();
            if (types.Length == 0 || errors.Any(error => error.Contains(".txt is not a file"))) continue;
            var outputs = Placeholders.Parse(File.ReadAllText(file)).Where(part => part.IsPlaceholder)
                .Select(part => $"{part.Steps[^1]}: x");
            var published =
                ScoreFiles.Convert([.. types.Select(type => ScoreFiles.Component(type, $"outputs: {{ {Field.List(outputs)} }}"))]);

            Converted.Of(new DiskFiles(), [file], applied: published.Valid().Inventories, builds: new()).Valid();
        }
    }

    [Fact]
    public void The_eleven_workloads_of_the_online_boutique_convert_together()
    {
        var files =
            Directory.GetFiles(Path.Combine(corpus, "examples", "samples", "onlineboutique"), "*.yaml", SearchOption.AllDirectories);

        var converted = Converted.Of(new DiskFiles(), files);

        Assert.Equal(11, converted.OfKind("Deployment").Length);
        Assert.Equal("svc/productcatalog", converted["Deployment", "recommendation"].WaitsFor());
        Assert.Empty(converted.Warnings);
    }

    [GeneratedRegex(@":\d+:\d+: .*(no component provides '(?<type>[a-z-]+)'|\.txt is not a file)")]
    private static partial Regex Lack();
}
