using System.Text;
using Gossip.Formats.Input;
using Gossip.Kubernetes.Manifests;
using static Gossip.Formats.Tests.Score.ScoreFiles;

namespace Gossip.Formats.Tests;

/// <summary>Each way in which a format repeats a value, with sizes and counts drawn from a seed.</summary>
public sealed class ExpansionLimitTests
{
    const string One = "services:\n  a:\n    image: x\n";
    const string ConfigMap = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata:\n";

    /// <summary>Garbage included. An unchecked expansion of these inputs takes gigabytes.</summary>
    const long MaxAllocated = 400 << 20;

    /// <summary>From a text and a count, the files. The first is the one to apply.</summary>
    static readonly Dictionary<string, Func<string, int, (string Name, string Text)[]>> Shapes = new()
    {
        ["manifest aliases"] = (text, n) => [("a.yaml", $"{ConfigMap}  a: &a {text}\n{Each(n, i => $"  k{i}: *a\n")}")],
        ["manifest keys"] = (text, n) => [("a.yaml", $"{ConfigMap}x: &a\n  ? {text}\n  : 1\nz: [{Each(n, _ => "{<<: *a},")}]")],
        ["manifest documents"] = (text, n) =>
            [("a.yaml", Each(Math.Min(n, 20), _ => $"---\n{ConfigMap}x: [&a {text}{Each(n / 20, _ => ", *a")}]\n"))],
        ["compose aliases"] = (text, n) => Compose($"x-t: &t {text}\n{One}    command: [{Each(n, _ => "*t,")}]"),
        ["compose merge keys"] = (text, n) => Compose($"x-t: &t {{image: x, command: [{text}]}}\nservices:\n{Services(n, "<<: *t")}"),
        ["compose ports"] = (_, n) => Compose($"{One}    ports:\n{Each(n * 8, _ => "    - 1000-1031:1000-1031\n")}"),
        ["compose extends"] = (text, n) => Compose($"{One}    command: [{text}]\n{Services(n, "extends: a")}"),
        ["compose env_file"] = (text, n) => Compose($"services:\n{Services(n, "image: x, env_file: e")}", ("e", $"A={text}")),
        ["compose variables"] = (text, n) => Compose($"{One}    command: [{Each(n, _ => "$A,")}]", (".env", $"A={text}")),
        ["compose inherited variables"] = (text, n) =>
            Compose($"services:\n{Services(n, "image: x, environment: [A]")}", (".env", $"A={text}")),
        ["compose include"] = (text, n) => Compose(
            $"include: [{Each(Math.Min(n, 128), i => $"{{path: b.yaml, project_directory: d{i}}},")}]",
            ("b.yaml", $"{One}    command: [{text}, {text}]")),
        ["compose hosts"] = (text, n) => Compose($"{One}    extra_hosts:\n      ? {text}\n      : [{Each(n, i => $"'::{i}',")}]"),
        ["compose mounts"] = (text, n) => Compose($"{One}    volumes: [{Each(n, i => $"'./f:/f{i}:ro',")}]", ("f", text)),
        ["score placeholders"] = (text, n) =>
            [("score.yaml", Workload($"a, t: {text}", "", $"variables: {{ A: '{Each(n, _ => "${metadata.t}")}' }}"))],
        ["score files"] = (text, n) =>
            [("score.yaml", Workloads(n, "", "files: { /f: { source: f, noExpand: true } }")), ("f", text)],
        ["score shared instances"] = (text, n) => [("score.yaml", Workloads(n, "r: { type: big, id: one }", "") + Big(text))],
        ["score instances"] = (text, n) => [("score.yaml", Workloads(n, "r: { type: big }", "") + Big(text))],
        ["unit instances"] = (text, _) => [("a@.service", $"[Service]\nExecStart=/bin/true\nEnvironment=A={text}")],
        ["unit specifiers"] = (text, _) => [("a@.service", $"[Service]\nExecStart=/bin/true\nEnvironment=A={text.Replace("xx", "%n")}")],
    };

    public static TheoryData<string> Names => [.. Shapes.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public void A_little_repetition_converts_and_much_is_refused(string shape)
    {
        Assert.Empty(Run(shape, 10, 2).Diagnostics.Errors);
        Assert.Contains(Run(shape, 120_000, 2_000).Diagnostics.Errors, error => error.Message.Contains("16 MiB (each value"));
    }

    [Theory]
    [SystemTest]
    [MemberData(nameof(Names))]
    public void The_output_is_bounded_for_any_size_and_count(string shape)
    {
        var random = new Random(7);
        for (var i = 0; i < 5; i++)
        {
            var conversion = Run(shape, random.Next(1, 1 << random.Next(8, 18)), random.Next(1, 1 << random.Next(6, 15)));

            // Labels, selectors and Base64 come on top of what is counted.
            Assert.InRange(conversion.Objects.Sum(each => ExpansionBudget.SizeOf(each.Root)), 0, 2 * ExpansionBudget.CommandBytes);
        }
    }

    [Fact]
    public void Files_that_fit_alone_do_not_fit_together()
    {
        var files = new MemoryFiles();
        for (var i = 0; i < 30; i++) files.Add($"d/{i}.yaml", $"{ConfigMap}x: [&a {new string('x', 10_000)}{Each(90, _ => ", *a")}]");

        Assert.Empty(InputFiles.Read(["d/1.yaml"], files).Diagnostics.Errors);
        Assert.Contains("after its aliases are expanded", InputFiles.Read(["d"], files).Diagnostics.Errors[0].Message);
    }

    [Fact]
    public void Too_many_JSON_values_are_refused_before_any_is_built()
    {
        var text = Encoding.UTF8.GetBytes(Each(3, _ => $$"""{"a":[{{Each(ManifestLimits.FileNodes / 3, _ => "{},")}}0]}"""));
        var before = GC.GetAllocatedBytesForCurrentThread();

        Assert.Contains("values: split it", Assert.Single(DocumentReader.Read("a.json", text, new()).Faults).Message);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 100_000);
    }

    [Fact]
    public void A_kubeconfig_is_bounded_for_any_size_and_count()
    {
        var random = new Random(7);
        for (var i = 0; i < 20; i++)
        {
            var (length, count) = (random.Next(1, 1 << random.Next(8, 18)), random.Next(1, 1 << random.Next(6, 13)));
            var text = $"kind: Config\nusers: [&a {new string('x', length)}{Each(count, _ => ", *a")}]";

            var set = DocumentReader.ReadFile("config", Encoding.UTF8.GetBytes(text));

            Assert.Equal(1, set.Manifests.Length + set.Faults.Length);
            Assert.InRange(set.Manifests.Sum(each => ExpansionBudget.SizeOf(each.Root)), 0, ExpansionBudget.RequestBytes + 2 * text.Length);
        }
    }

    [Fact]
    public void A_kubeconfig_is_read_with_the_budget_of_a_request()
    {
        var text = $"kind: Config\nusers: [&a {new string('x', 100_000)}{Each(50, _ => ", *a")}]";

        Assert.Contains("larger than 4 MiB", Assert.Single(DocumentReader.ReadFile("config", Encoding.UTF8.GetBytes(text)).Faults).Message);
    }

    static Conversion Run(string shape, int length, int count)
    {
        var (given, files, options) = (Shapes[shape](new string('x', length), count), new MemoryFiles(), new ApplicationOptions());
        foreach (var (name, text) in given) files.Add(name, text);
        foreach (var i in Enumerable.Range(0, Math.Min(count, 1_000))) options.Instances.Add($"{i}");
        var before = GC.GetAllocatedBytesForCurrentThread();

        var conversion = Conversion.Of(InputFiles.Read([given[0].Name], files), options, []);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, MaxAllocated);
        return conversion;
    }

    static string Each(int count, Func<int, string> make) => string.Concat(Enumerable.Range(0, count).Select(make));

    static (string, string)[] Compose(string text, params (string, string)[] others) => [("compose.yaml", text), .. others];

    static string Services(int count, string keys) => Each(Math.Min(count, 250), i => $"  s{i}: {{{keys}}}\n");

    static string Workloads(int count, string resources, string container) =>
        Each(Math.Min(count, 400), i => $"{Workload($"w{i}", resources, container)}\n---\n");

    static string Big(string text) => Component(
        "big", $"objects: [{{ apiVersion: v1, kind: ConfigMap, metadata: {{ name: '${{instance.name}}' }}, data: {{ a: {text} }} }}]");
}
