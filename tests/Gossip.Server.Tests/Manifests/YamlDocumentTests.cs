using System.Text;
using System.Text.Json.Nodes;
using Gossip.Formats.Input;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Tests;

public sealed class YamlDocumentTests
{
    static readonly string[] Pieces =
    [
        "a", "yes", "~", "0644", "1e3", " ", "\n", "\n\n", "\t", "\r", ": ", "- ", "#", "'", "\"", "\\", "---", "...", "|", ">", "&a", "*a",
        "<<", "!reset", "[", "]", "{", "}", ",", "?", "%", "ü", "🙂", "\u0085", "\u2028", "\uFEFF", "\0", "\u001b",
        "services:", "[Unit]",
    ];

    [Fact]
    public void Scalars_are_those_of_YAML_1_2() => Assert.Equal(
        """{"a":"yes","b":"off","c":true,"d":1.10,"e":420,"f":"22:22","g":".inf","h":null}""",
        Read("{a: yes, b: off, c: True, d: 1.10, e: 0644, f: 22:22, g: .inf, h: ~}").Root.ToJsonString());

    [Fact]
    public void A_key_keeps_its_line_and_tag_through_aliases_and_merges()
    {
        var document = Read("base: &base\n  empty:\n  ports: !reset []\nweb:\n  <<: *base\n  image: !override a\n");
        var web = document.Root["web"]!.AsObject();

        Assert.Equal([2, 3, 6], ((string[])["empty", "ports", "image"]).Select(key => document.Where(web, key).Line));
        Assert.Equal(["", "!reset", "!override"], ((string[])["empty", "ports", "image"]).Select(key => document.Keys.TagOf(web, key)));
    }

    [Theory]
    [InlineData("a: 1\na: 2", "f.yaml:2:1: a: appears twice")]
    [InlineData("a: !include [b]", "f.yaml:1:4: the tag !include is not supported")]
    [InlineData("- a", "f.yaml:1:1: is not a mapping")]
    public void Errors_have_a_line(string text, string message) => Assert.StartsWith(message, ErrorOf(text));

    [Fact]
    public void Aliases_cannot_exceed_the_limits()
    {
        static string Chain(int links, Func<string, string> around) =>
            "k0: &k0 a\n" + string.Concat(Enumerable.Range(1, links).Select(i => $"k{i}: &k{i} {around($"*k{i - 1}")}\n"));

        Assert.Contains("nests deeper than 60", ErrorOf(Chain(3, alias => new string('[', 30) + alias + new string(']', 30))));
        Assert.Contains("is larger than 16 MiB", ErrorOf(Chain(4, alias => $"[{string.Join(',', Enumerable.Repeat(alias, 200))}]")));
    }

    [Fact]
    public void Any_text_survives_being_written_and_read()
    {
        var random = new Random(1);
        for (var i = 0; i < 3_000; i++)
        {
            var tree = new JsonObject { [TextOf(random, 2)] = TextOf(random, 6), ["list"] = new JsonArray(TextOf(random, 3)) };
            var yaml = YamlText.Of(tree);

            var set = DocumentReader.Read("f.yaml", Encoding.UTF8.GetBytes(yaml));

            Assert.True(set.Manifests is [var read] && JsonNode.DeepEquals(tree, read.Root), $"{tree.ToJsonString()}\n{yaml}");
        }
    }

    [Fact]
    public void Any_input_is_either_recognised_or_an_error()
    {
        var random = new Random(2);
        for (var i = 0; i < 2_000; i++)
        {
            var (text, diagnostics) = (TextOf(random, 12), new Diagnostics());

            var input = InputFiles.Read(["f"], new MemoryFiles().Add("f", text));
            YamlDocument.ReadAll(new SourceFile("f", text), diagnostics, new());

            Assert.True(input.Diagnostics.Errors.Count + input.Kubernetes.Count + input.Compose.Count + input.Units.Count > 0, text);
            Assert.All(diagnostics.Errors, error => Assert.NotEmpty(error.Message));
        }
    }

    static string TextOf(Random random, int most) => string.Concat(random.GetItems(Pieces, random.Next(most + 1)));

    static YamlDocument Read(string text) => Assert.Single(YamlDocument.ReadAll(new SourceFile("f.yaml", text), new(), new()));

    static string ErrorOf(string text)
    {
        var diagnostics = new Diagnostics();
        YamlDocument.ReadAll(new SourceFile("f.yaml", text), diagnostics, new());
        return Assert.Single(diagnostics.Errors).ToString();
    }
}
