using System.Diagnostics;
using System.Text.Json.Nodes;
using Gossip.Core.Pods.Configuration;
using Gossip.Formats.Units;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Tests.Units;

/// <summary>What the tests of units share.</summary>
static class UnitFiles
{
    public const string Minimal = "[Service]\nExecStart=/bin/true\n";

    public static Converted Convert(params (string Name, string Text)[] files) => Convert([], files);

    public static Converted Convert(Inventory[] applied, params (string Name, string Text)[] files) => Converted.Of(
        files.Aggregate(new MemoryFiles(), (all, file) => all.Add(file.Name, file.Text)),
        [.. files.Select(file => file.Name).Where(name => !name.EndsWith(".conf", StringComparison.Ordinal))], In("UTC"), applied);

    public static ApplicationOptions In(string zone) => new() { Environment = new Dictionary<string, string> { ["TZ"] = zone } };

    public static Converted Service(string more) => Convert(("web.service", Minimal + more));

    public static Unit Read(string name, string text, Diagnostics diagnostics) =>
        new(UnitName.Parse(name)!, [new SourceFile(name, text)], diagnostics, new());

    public static JsonNode Template(this JsonObject workload) =>
        workload.Below("spec", "template") ?? workload.Below("spec", "jobTemplate", "spec", "template")!;

    public static JsonNode Container(this JsonObject workload) => workload.Template().Below("spec", "containers")![0]!;

    /// <summary>Strings of the container, as the node expands them.</summary>
    public static string[] Words(this JsonNode container, string key) => [.. container[key]!.AsArray().Select(Expanded)];

    public static string Expanded(JsonNode? text) =>
        Expansion.Expand(text.AsText(), new Dictionary<string, string> { ["POD_IP"] = "wrong" });

    /// <summary>Its standard output.</summary>
    public static string Analyze(params IEnumerable<string> arguments)
    {
        Assert.SkipUnless(File.Exists("/usr/bin/systemd-analyze"), "systemd-analyze is not installed");
        var start = new ProcessStartInfo("/bin/sh", ["-c", "exec systemd-analyze \"$@\" 2>/dev/null", "sh", .. arguments])
        {
            RedirectStandardOutput = true,
            Environment =
                { ["TZ"] = "UTC", ["LC_ALL"] = "C.UTF-8", ["SYSTEMD_LOG_LEVEL"] = arguments.First() == "verify" ? "debug" : "err" },
        };
        using var process = Process.Start(start)!;
        return process.StandardOutput.ReadToEnd();
    }

    public static string Pick(this Random random, params string[] choices) => choices[random.Next(choices.Length)];

    public static string Join(this Random random, int max, params string[] pieces) =>
        string.Concat(Enumerable.Range(0, random.Next(1, max + 1)).Select(_ => random.Pick(pieces)));
}
