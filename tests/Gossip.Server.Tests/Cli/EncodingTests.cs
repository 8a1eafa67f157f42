using System.Text;
using System.Text.Json.Nodes;
using Gossip.Cli.Verbs;
using Gossip.Formats;
using Gossip.Formats.Input;
using Gossip.Kubernetes.Manifests;
using Gossip.Node.Sealing;

namespace Gossip.Cli.Tests;

/// <summary>Files as PowerShell and Windows editors save them.</summary>
[Collection<ChangesTheProcess>]
public sealed class EncodingTests : IDisposable
{
    const string Greeting = "grüße 🙂";
    const string Yaml = $"apiVersion: v1\r\nkind: ConfigMap\r\nmetadata: {{name: one}}\r\ndata: {{text: {Greeting}}}\r\n";
    const string Json =
        $$$"""{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "two"}, "data": {"text": "{{{Greeting}}}"}}""";

    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("gossip-encodings-");

    public static MatrixTheoryData<string, bool> Encodings => new(["utf-8", "utf-16", "utf-16BE", "utf-32", "utf-32BE"], [true, false]);

    public void Dispose() => directory.Delete(recursive: true);

    [Theory]
    [MemberData(nameof(Encodings))]
    public void Manifests_are_read_from_files_directories_and_standard_input(string encoding, bool hasMark)
    {
        var file = Write("one.yaml", Encode(Yaml, encoding, hasMark));
        Write("two.json", Encode(Json, encoding, hasMark));

        var set = InputFiles.Read([file, directory.FullName, "-"], new DiskFiles(new MemoryStream(Encode(Yaml, encoding, hasMark))));

        Assert.Empty(set.Diagnostics.Errors);
        Assert.Equal(Enumerable.Repeat(Greeting, 4), set.Kubernetes.Select(manifest => (string?)manifest.Root["data"]!["text"]));
    }

    [Theory]
    [MemberData(nameof(Encodings))]
    public void Key_files_and_token_files_are_read(string encoding, bool hasMark)
    {
        var key = Keyring.Generate().Reveal();
        Assert.Equal(key, ClusterKey.Read(Write("key", Encode($"{key}\r\n", encoding, hasMark)), "key").Keyring.Reveal());

        var tokens = RunTexts.Tokens(Write("tokens", Encode("0123456789abcdef,ann\r\nfedcba9876543210,bob\r\n", encoding, hasMark)));
        Assert.Equal(("ann", "bob"), (tokens.Find("0123456789abcdef")?.Name, tokens.Find("fedcba9876543210")?.Name));
    }

    [Theory]
    [InlineData("apply", "--dry-run")]
    [InlineData("plan", "--json")]
    public async Task A_command_sends_the_text_of_a_UTF_16_file(string verb, string option)
    {
        await using var node = await FakeNode.StartAsync(_ => new Answer("""
            {"faults": [], "warnings": [], "steps": [], "placement": {"workloads": [], "evictions": 0, "fits": true}}
            """));

        var run = await VerbRun.RunAsync(node.Url, verb, option, "-f", Write("one.yaml", Encode(Yaml, "utf-16", hasMark: true)));

        Assert.Equal(0, run.ExitCode);
        Assert.Equal(Greeting, (string?)JsonNode.Parse(node.Asked.First().Body)!["items"]![0]!["data"]!["text"]);
    }

    [Fact]
    public void A_truncated_UTF_16_file_is_rejected()
    {
        var set = InputFiles.Read(["-"], new DiskFiles(new MemoryStream(Encode(Yaml, "utf-16", hasMark: true)[..^1])));

        Assert.Empty(set.Kubernetes);
        Assert.Contains("is not valid UTF-16 text", Assert.Single(set.Diagnostics.Errors).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_UTF_16_file_over_the_limit_is_rejected_and_not_read_in_part()
    {
        var text = Yaml + new string('\n', ManifestLimits.InputBytes / 2) + "---\n" + Yaml;

        var set = InputFiles.Read(["-"], new DiskFiles(new MemoryStream(Encode(text, "utf-16", hasMark: true))));

        Assert.Equal(FaultReason.TooLarge, Assert.Single(set.Diagnostics.Errors).Reason);
    }

    static byte[] Encode(string text, string encoding, bool hasMark) =>
        Encoding.GetEncoding(encoding).GetBytes(hasMark ? '\uFEFF' + text : text);

    string Write(string name, byte[] bytes)
    {
        var path = Path.Combine(directory.FullName, name);
        OwnerOnly.Write(path, bytes);
        return path;
    }
}
