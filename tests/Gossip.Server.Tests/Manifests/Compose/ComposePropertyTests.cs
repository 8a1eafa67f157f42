using System.Text;
using System.Text.RegularExpressions;
using Gossip.Core.Pods.Configuration;
using Gossip.Formats.Compose.Loading;
using Gossip.Formats.Compose.Model;
using Gossip.Formats.Input;
using Gossip.Kubernetes.Manifests;
using static Gossip.Formats.Tests.Compose.ComposeFile;

namespace Gossip.Formats.Tests.Compose;

/// <summary>Seeded, so a failure repeats.</summary>
public class ComposePropertyTests
{
    static readonly Entry Anywhere = new(new Origin("file", default, ""));

    readonly Random random = new(29);
    readonly Diagnostics diagnostics = new();

    string Text(string alphabet = "aA1 \t\n$${}()'\"\\#=:-+?;é") => new(random.GetItems(alphabet.AsSpan(), random.Next(12)));

    [Fact]
    public void Any_text_survives_quoting_in_a_value_an_env_file_and_a_command()
    {
        var interpolator = new Interpolator(diagnostics, new());
        for (var i = 0; i < 2_000; i++)
        {
            string[] words = [Text(), Text()];
            var quoted = words.Select(word => $"\"{word.Replace("\\", "\\\\").Replace("\"", "\\\"")}\"").ToArray();
            Assert.Equal(words[0], interpolator.Expand(words[0].Replace("$", "$$"), _ => null, Anywhere));
            Assert.Equal(words[0], interpolator.Expand("${NO:-${A}}", name => name == "A" ? words[0] : null, Anywhere));
            Assert.Equal(words, ShellWords.Split(Anywhere.AsText(string.Join(' ', quoted)), diagnostics, new()));
            var file = new SourceFile(".env", $"A={quoted[0]} # note\nexport B={quoted[1]}".Replace("$", "\\$").Replace("\n", "\r\n"));
            var read = new EnvFile(file, interpolator, diagnostics, new()).Read(_ => null, new Dictionary<string, string>());
            Assert.Equal(words, new[] { read["A"].Text, read["B"].Text });
        }
        Assert.Empty(diagnostics.Errors.Concat(diagnostics.Warnings));
    }

    [Fact]
    public void A_value_reaches_the_container_unchanged()
    {
        var values = Enumerable.Range(0, 300).ToDictionary(i => $"V{i}", _ => Text("$$$()A"));
        var files = new MemoryFiles()
            .Add("compose.yaml", $"services: {{web: {{image: a, environment: [{string.Join(',', values.Keys)}]}}}}");
        var pod = Converted.Of(files, ["compose.yaml"], new ApplicationOptions { Environment = values }).Template();
        var known = new Dictionary<string, string> { ["A"] = "leaked" };
        Assert.Equal(values, pod["spec"]!["containers"]![0]!["env"]!.AsArray()
            .ToDictionary(each => each!["name"].AsText(), each => Expansion.Expand(each!["value"].AsText(), known)));
    }

    [Fact]
    public void Sizes_durations_and_port_ranges_read_as_they_were_written()
    {
        for (var i = 0; i < 1_000; i++)
        {
            var (a, b, power) = (random.Next(1, 1000), random.Next(1000), random.Next(4));
            Assert.Equal((long)a << (10 * power), Scalars.Bytes($"{a}{(power == 0 ? "" : "kMg"[power - 1])}{(b % 2 == 0 ? "b" : "")}"));
            Assert.Equal(a * 60 + b / 1000m, Scalars.Seconds($"{a}m{b}ms"));
            Assert.Equal((a, b + 1), Scalars.PortRange($"{a}-{a + b}"));
        }
    }

    [Fact]
    public void Encodings_line_ends_comments_and_anchors_give_the_same_objects()
    {
        const string Plain = "services:\n  web:\n    image: a\n    env_file: .env\n    command: |\n      sh -c 'a\n      b'\n";
        const string Anchored =
            "# é\nx-a: &a\n  command: |\n    sh -c 'a\n    b'\n  image: a # c\nservices:\n  web: {env_file: .env, <<: *a}\n";
        var results = from text in new[] { Plain, Anchored }
                      from encoding in new[] { new UTF8Encoding(false), Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode }
                      from end in new[] { "\n", "\r\n" }
                      let save = (Func<string, byte[]>)(file => [.. encoding.Preamble, .. encoding.GetBytes(file.Replace("\n", end))])
                      let files = new MemoryFiles().Add("compose.yaml", save(text)).Add(".env", save("A=é\nB='x\ny'\n"))
                      select Converted.Of(files, ["compose.yaml"]).Valid().Conversion.ToYaml();
        Assert.Contains("é", Assert.Single(results.Distinct()));
    }

    [Fact]
    public void Damaged_projects_give_objects_or_errors_and_never_an_exception()
    {
        string[] splices =
            ["~", "[]", "{}", "''", "-1", "1e99", "99999999999", "[[]]", "{a: b}", "!reset ", "!override ", "${", ":", "/", "\\0"];
        var keys = ComposeKeys.All.Select(key => key.Path.Split('.')[^1]).ToArray();
        var seeds = HardCases.All.Values.Select(text => text.Split("=== ")[1..].Select(file => file.Split('\n', 2)).ToArray()).ToArray();
        var rounds = int.Parse(Environment.GetEnvironmentVariable("GOSSIP_FUZZ_ROUNDS") ?? "300");
        for (var round = 0; round < rounds; round++)
        {
            var (seed, files) = (seeds[round % seeds.Length], new MemoryFiles());
            foreach (var file in seed)
                files.Add(file[0], Regex.Replace(file[1], @"[\w./]+", word => random.Next(120) switch
                {
                    0 => splices[random.Next(splices.Length)],
                    1 => keys[random.Next(keys.Length)],
                    2 when !file[0].EndsWith(".yaml") => Text(),
                    _ => word.Value,
                }));
            var input = InputFiles.Read(seed.Select(file => file[0]).Where(path => path.StartsWith("compose")), files);
            var conversion = Conversion.Of(input, new ApplicationOptions { Environment = new Dictionary<string, string>() }, []);
            Assert.True(conversion.Diagnostics.Errors.Count > 0 || conversion.Objects.Any(), $"round {round}");
        }
    }

    [Fact]
    public void Any_value_of_any_service_key_gives_objects_or_errors()
    {
        string[] values =
            ["~", "[]", "{}", "''", "0", "-1", "1e15", "1e-20", "2147483647", "['']", "[a]", "[{}]", "{a: }", "['/:/']", "\"\\0\""];
        var keys = ComposeKeys.All.Select(key => key.Path.Split('.')).Where(steps => steps is ["services", _, ..]).ToArray();
        var rounds = int.Parse(Environment.GetEnvironmentVariable("GOSSIP_FUZZ_ROUNDS") ?? "300");
        for (var round = 0; round < rounds; round++)
        {
            var chosen = random.GetItems(keys, 4).DistinctBy(steps => steps[1]).Select(steps =>
                steps[1..].Reverse().Aggregate(values[random.Next(values.Length)], (below, step) => $"{{{step}: {below}}}")[1..^1]);
            var text = $"services: {{web: {{<<: {{image: a}}, {string.Join(", ", chosen)}}}}}";
            var converted = Convert(text);
            Assert.True(converted.Errors.Length > 0 || converted.Objects.Length > 0, text);
        }
    }
}
