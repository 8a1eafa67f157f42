using System.Diagnostics;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Gossip.Formats.Compose.Loading;
using Gossip.Formats.Compose.Model;

namespace Gossip.Formats.Tests.Compose;

/// <summary>The resolved model against what <c>docker-compose config</c> prints. That needs no engine.</summary>
[SystemTest]
public sealed class DockerComposeTests : IDisposable
{
    static readonly string Program =
        Path.Combine(Environment.GetEnvironmentVariable("GOSSIP_COMPOSE_TOOLS") ?? "/opt/gossip-tools/compose", "bin", "docker-compose");

    static readonly Dictionary<string, string> Variables = new() { ["HOME"] = "/home/someone", ["OUTER"] = "outer", ["EMPTY"] = "" };

    readonly DirectoryInfo scratch = Directory.CreateTempSubdirectory("gossip-Compose.");

    public void Dispose() => scratch.Delete(recursive: true);

    [Fact]
    public async Task The_corpus_resolves_the_same_and_converts_or_is_rejected_for_a_true_reason()
    {
        var files = Directory.GetFiles(FormatCorpus.DirectoryOf("compose"), "*compose.y*ml", SearchOption.AllDirectories);
        Assert.Equal(39, files.Length);
        // Eight projects lack their password file, and two need an engine for WebAssembly.
        string[] reasons = ["password.txt, which is not a file", ".runtime: is not supported"];
        var valid = 0;
        foreach (var file in files)
        {
            await AssertSameAsync([file]);
            var converted = Converted.Of(new DiskFiles(), [file], builds: new ImageBuilds());
            if (converted.Errors.Length == 0) valid++;
            Assert.All(converted.Errors, error => Assert.Contains(reasons, error.Contains));
            Assert.Equal(converted.Conversion.Diagnostics.Warnings.Count, converted.Warnings.Length);
        }
        Assert.Equal(29, valid);
    }

    [Fact]
    public void Every_key_of_the_specification_is_in_the_table()
    {
        var path = Path.Combine(FormatCorpus.DirectoryOf("compose"), "compose-spec", "schema", "compose-spec.json");
        var schema = JsonNode.Parse(File.ReadAllText(path))!;
        var found = new HashSet<string>();
        Walk(schema, "");
        found.UnionWith([ComposeKeys.Replicated, $"services.{ComposeKeys.Sites}", $"services.{ComposeKeys.Caddy}"]);
        // The deprecated external.name is read as name.
        Assert.Equal(ComposeKeys.All.Select(key => key.Path).Order(), found.Where(key => !key.EndsWith(".external.name")).Order());

        void Walk(JsonNode node, string at)
        {
            if (ComposeKeys.Find(at) is { Shape: Shape.Opaque, Support: not Support.Supported } or { Path: "services.build" }) return;
            if (at is "services.gpus" or "services.deploy.resources.reservations.devices") return; // only counted
            if (node["$ref"]?.ToString().Split('/') is [_, var section, var name]) Walk(schema[section]![name]!, at);
            var unnamed = (node["patternProperties"]?.AsObject().Select(each => each.Value) ?? []).Concat(node["oneOf"]?.AsArray() ?? []);
            foreach (var below in unnamed.Append(node["items"]).OfType<JsonNode>()) Walk(below, at);
            foreach (var (key, below) in node["properties"]?.AsObject() ?? [])
            {
                found.Add(ComposeKeys.Join(at, key));
                Walk(below!, ComposeKeys.Join(at, key));
            }
        }
    }

    [Theory]
    [MemberData(nameof(HardCases.Names), MemberType = typeof(HardCases))]
    public async Task A_hard_case_resolves_the_same(string name)
    {
        foreach (var file in HardCases.All[name].Split("=== ", StringSplitOptions.RemoveEmptyEntries).Select(text => text.Split('\n', 2)))
        {
            var path = Path.Combine(scratch.FullName, file[0]);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            await File.WriteAllTextAsync(path, file[1]);
        }
        await AssertSameAsync([.. Directory.GetFiles(scratch.FullName, "compose*.yaml").OrderBy(path => path.Length)]);
    }

    static async Task AssertSameAsync(string[] paths)
    {
        Assert.SkipUnless(File.Exists(Program), "needs docker-compose: run scripts/install-test-tools");
        var start = new ProcessStartInfo(Program, [.. paths.SelectMany(path => new[] { "-f", path }), "config", "--format", "json"])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = Path.GetDirectoryName(paths[0]),
        };
        start.Environment.Clear();
        foreach (var (name, value) in Variables) start.Environment[name] = value;
        using var process = Process.Start(start)!;
        var (output, error) = (process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == 0, await error);

        var context = new ConvertContext(new ApplicationOptions { Environment = Variables }, new DiskFiles(), [], new Diagnostics());
        var project = new ProjectLoader(context).Load([.. paths.Select(path => context.ReadText(path)!)]);
        Assert.Empty(context.Diagnostics.Errors);
        string[] theirs = [.. Lines(JsonNode.Parse(await output), "", AsOurs)];
        string[] ours = [.. Lines(project!.Root.Without("version").ToJson(), "", (_, text) => text)];
        string[] differences = [.. theirs.Except(ours).Select(line => $"- {line}"), .. ours.Except(theirs).Select(line => $"+ {line}")];
        Assert.True(differences.Length == 0, $"{paths[0]}\n{string.Join('\n', differences)}");
    }

    /// <summary>Docker Compose prints dollars doubled, modes in octal, and durations with units.</summary>
    static string AsOurs(string path, string text) =>
        Regex.IsMatch(path, @"(secrets|configs)\.\d+\.mode$") ? $"{Convert.ToInt32(text, 8)}"
        : Regex.IsMatch(path, @"(interval|timeout|_period|\.delay)$") ? Scalars.Format(Scalars.Seconds(text)!.Value)
        : text.Replace("$$", "$");

    /// <summary>One line for each value, without the defaults that only one side prints.</summary>
    static IEnumerable<string> Lines(JsonNode? node, string path, Func<string, string, string> spell) => node switch
    {
        _ when path.StartsWith(".x-") => [],
        JsonObject map => map.SelectMany(field => Lines(field.Value, $"{path}.{field.Key}", spell)),
        JsonArray list when path.EndsWith(".extra_hosts") => list.Select(item => $"{path} has {item}"),
        JsonArray list => list.SelectMany((item, i) => Lines(item, $"{path}.{i}", spell)).Append($"{path} has {list.Count}"),
        null => Regex.IsMatch(path, @"\.(networks|environment)\.[^.]+$") ? [path] : [],
        _ when $"{node}" == "false" && Regex.IsMatch(path, @"\.(read_only|disable)$") => [],
        _ when $"{node}" == "Dockerfile" && path.EndsWith(".build.dockerfile") => [],
        _ => [$"{path} = {spell(path, $"{node}")}"],
    };
}
