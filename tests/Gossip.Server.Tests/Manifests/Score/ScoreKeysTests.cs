using System.Text.Json.Nodes;
using Gossip.Formats.Score;
using static Gossip.Formats.Tests.Score.ScoreFiles;

namespace Gossip.Formats.Tests.Score;

public sealed class ScoreKeysTests
{
    [Fact]
    public void The_manual_has_the_keys_the_built_in_components_and_the_examples()
    {
        var rows = ComponentReport.AllOf([], new()).Select(each => $"| `{each.Name}` | {each.Description} | "
            + $"{string.Join(", ", each.Inputs.Select(Input))} | {string.Join(", ", each.Outputs.Select(Output))} |\n");

        Manual.AssertTable("components.md", "score-keys", ScoreKeys.Schema.Keys);
        Manual.AssertTable("components.md", "component-keys", ComponentKeys.Schema.Keys);
        Manual.AssertSection(
            "guides/components.md", "built-in", $"| Type | Provides | Inputs | Outputs |\n|---|---|---|---|\n{string.Concat(rows)}");
        Manual.AssertSection("guides/components.md", "example", $"```yaml\n{Example("score.yaml")}```\n");
        Manual.AssertSection("guides/components.md", "component", $"```yaml\n{Example("own-component/component.yaml")}```\n");

        static string Input(InputReport input) => input.Required ? $"**{input.Name}**"
            : Scope.TextOf(input.Default) is { Length: > 0 } value && !value.Contains('$') ? $"{input.Name} (`{value}`)" : input.Name;

        static string Output(OutputReport output) => output.Secret ? $"*{output.Name}*" : output.Name;
    }

    [Fact]
    public void The_example_has_a_database_a_cache_and_a_route_in_under_30_lines()
    {
        var converted = Converted.Of(new DiskFiles(), [Path.Combine(Manual.Repository, "examples", "score")]);

        Assert.InRange(Example("score.yaml").Split('\n').Length, 1, 29);
        Assert.Equal((2, 1), (converted.OfKind("StatefulSet").Length, converted.OfKind("Ingress").Length));
        Assert.Empty(converted.Warnings);
    }

    [Fact]
    public void Every_key_rejects_a_value_of_the_wrong_type_and_an_unknown_key_below_it()
    {
        foreach (var schema in new[] { ScoreKeys.Schema, ComponentKeys.Schema })
            foreach (var rule in schema.Rules.Where(rule => rule.Shape != Shape.Any))
            {
                Assert.Contains(ErrorsOf(schema, rule, 1.5), error => error.Message.StartsWith("must be", StringComparison.Ordinal));
                if (rule.Shape == Shape.Map && !schema.Rules.Any(other => other.Key == $"{rule.Key}.*"))
                    Assert.Contains(ErrorsOf(schema, rule, new JsonObject { ["typo"] = 1 }),
                        error => error.Field.EndsWith(".typo", StringComparison.Ordinal));
            }

        static IEnumerable<Kubernetes.Manifests.ManifestFault> ErrorsOf(Schema schema, KeyRule rule, JsonNode value)
        {
            for (var at = rule; at is not null; at = schema.Rules.SingleOrDefault(each => each.Key == at.Parent))
                value = schema.Rules.Any(each => each.Key == at.Parent && each.Shape == Shape.List)
                    ? new JsonArray(value)
                    : new JsonObject { [at.Last.Replace("*", "any")] = value };
            var diagnostics = new Diagnostics();
            var document = Assert.Single(YamlDocument.ReadAll(new SourceFile("a.yaml", value.ToJsonString()), diagnostics, new()));
            Assert.False(schema.Check(Field.RootOf(document, diagnostics)));
            return diagnostics.Errors.Where(error => error.At.IsKnown);
        }
    }
}
