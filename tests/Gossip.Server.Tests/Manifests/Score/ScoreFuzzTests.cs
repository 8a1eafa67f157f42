using System.Text.Json.Nodes;
using Gossip.Core.Pods.Configuration;
using Gossip.Formats.Score;
using static Gossip.Formats.Tests.Score.ScoreFiles;

namespace Gossip.Formats.Tests.Score;

public sealed class ScoreFuzzTests
{
    static readonly string[] Pieces = ["$", "$$", "{", "}", "${", "(", ")", "$(A)", "A", ".", "\\", " ", "é", "\n"];

    static readonly string[] Values =
    [
        "null", "0", "-1", "1e999", "99999999999999999999", "true", "[]", "{}", "[null]", "[[]]", "{\"\":{}}", "{\"a\":null}", "\"\"",
        "\"/\"", "\"${}\"", "\"${resources}\"", "\"${resources.db}\"", "\"${resources.db.url}\"", "\"${resources.api.databaseUrl}\"",
        "\"${secrets.jwt}\"", "\"${inputs.schema}\"", "\"${inputs.replicas}\"", "\"${instance.name.x}\"", "\"${metadata.name}\"",
        "\"rest-api\"", "\"service\"", "\"environment\"", "\"port\"", "{\"secretKeyRef\":1}", "{\"type\":\"rest-api\",\"id\":\"a\"}",
    ];

    /// <summary>Has the keys that the examples lack.</summary>
    const string Worker = """
        apiVersion: score.dev/v1b1
        metadata: { name: worker, team: { a: b }, annotations: { a.b/c: d } }
        containers:
          setup: { image: a, args: [$$a], before: { main: { ready: healthy } }, livenessProbe: { exec: { command: [a] } } }
          main:
            image: a
            resources: { limits: { cpu: "1" } }
            variables: { A: "${metadata.team} ${resources.env.A} ${resources.notes.port}" }
            files: [{ target: /a, binaryContent: AP8= }]
            volumes: { /v: { source: "${resources.data}", path: a } }
        resources:
          data: { type: volume, params: { size: 2Gi } }
          db: { type: redis, id: a, params: { size: 2Gi } }
          env: { type: environment }
          notes: { type: service, params: { port: http, wait: true } }
        """;

    [Fact]
    public void Any_text_with_doubled_dollars_is_literal()
    {
        foreach (var text in Texts(seed: 1))
            Assert.Equal([new TextPart(text, IsPlaceholder: false)], Placeholders.Parse(text.Replace("$", "$$")));
    }

    [Fact]
    public void Parsing_loses_nothing()
    {
        foreach (var parts in Texts(seed: 2).Select(Placeholders.Parse))
            Assert.Equal(parts,
                Placeholders.Parse(string.Concat(parts.Select(part => part.IsPlaceholder ? $"{part}" : part.Text.Replace("$", "$$")))));
    }

    [Fact]
    public void A_node_gives_a_container_exactly_the_text_around_a_secret()
    {
        foreach (var (before, after) in Texts(seed: 3).Zip(Texts(seed: 4)))
        {
            var container = new JsonObject { ["args"] = new JsonArray(SecretText.Escape(before + SecretText.Of("db", "key") + after)) };
            SecretText.Bind(container);

            var variables = new Dictionary<string, string> { ["A"] = "leaked", [(string)container["env"]![0]!["name"]!] = "password" };
            Assert.Equal($"{before}password{after}", Expansion.Expand((string)container["args"]![0]!, variables));
        }
    }

    [Fact]
    public void Damaged_documents_convert_or_have_an_error_with_a_line() => Fuzz(seed: 5, rounds: 25);

    [Fact]
    [SystemTest]
    public void Many_damaged_documents_convert_or_have_an_error_with_a_line() => Fuzz(seed: 6, rounds: 300);

    static void Fuzz(int seed, int rounds)
    {
        var random = new Random(seed);
        string[] texts =
        [
            Example("own-component/component.yaml"), Example("own-component/score.yaml"), Worker,
            Example("score.yaml").Replace("source: notes.pl", "content: text, mode: '0600'").Replace("type: redis", "type: redis, id: a"),
        ];
        var originals = texts.Select(text => YamlDocument.ReadAll(new SourceFile("a", text), new(), new()).Single().Root).ToArray();
        var (applied, valid) = (Convert(texts).Valid().Inventories, 0);
        for (var round = 0; round < rounds; round++)
        {
            var documents = originals.Select(root => root.DeepClone()).ToArray();
            var nodes = documents.SelectMany(Below).ToArray();
            var victim = random.GetItems(nodes, 1)[0];
            var replacement = random.Next(4) == 0
                ? random.GetItems(nodes, 1)[0].DeepClone()
                : JsonNode.Parse(random.GetItems(Values, 1)[0]);
            if (victim.Parent is JsonArray list) list[victim.GetElementIndex()] = replacement;
            else victim.Parent![victim.GetPropertyName()] = replacement;

            var stored = round % 2 == 0 ? applied : [.. applied.Select(each => Damage(each, random))];
            var converted = Convert(stored, [.. documents.Select(Kubernetes.Manifests.YamlText.Of)]);

            Assert.All(converted.Errors, error => Assert.Matches(@"^(score\.yaml|component [a-z-]+):\d+:\d+: ", error));
            if (converted.Errors.Length > 0) continue;
            Assert.All(converted.Objects, root => Assert.DoesNotContain("\\u0000", root.ToJsonString()));
            valid++;
        }
        Assert.InRange(valid, 1, rounds - 1);
    }

    static Inventory Damage(Inventory stored, Random random) => stored with
    {
        Record = stored.Record.ToDictionary(entry => entry.Key, entry => entry.Value.Remove(random.Next(entry.Value.Length), 1)),
    };

    static IEnumerable<JsonNode> Below(JsonNode node) =>
        (node is JsonObject map ? map.Select(entry => entry.Value) : node as JsonArray ?? []).OfType<JsonNode>()
        .SelectMany(child => Below(child).Prepend(child));

    static IEnumerable<string> Texts(int seed)
    {
        var random = new Random(seed);
        return Enumerable.Range(0, 1_000).Select(_ => string.Concat(random.GetItems(Pieces, random.Next(1, 10))));
    }
}
