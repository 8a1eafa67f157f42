using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;

namespace Gossip.Kubernetes.Tests.Metrics;

/// <summary>A response in Prometheus' text format. It fails for a malformed line, and for a series that comes twice.</summary>
sealed partial class Scrape
{
    readonly List<(string Name, Dictionary<string, string> Labels, double Value)> samples = [];

    public Scrape(string text)
    {
        Text = text;
        HashSet<string> seen = [];
        foreach (var line in text.Split('\n').SkipLast(1))
        {
            if (line.StartsWith('#'))
            {
                Assert.True(seen.Add(string.Join(' ', line.Split(' ')[..3])), $"twice: {line}");
                continue;
            }
            var match = Sample().Match(line);
            Assert.True(match.Success, $"malformed: {line}");
            Assert.True(seen.Add(match.Groups["series"].Value), $"twice: {line}");
            var labels = match.Groups["label"].Captures.Zip(match.Groups["text"].Captures)
                .ToDictionary(pair => pair.First.Value, pair => Regex.Unescape(pair.Second.Value));
            samples.Add((match.Groups["name"].Value, labels, double.Parse(match.Groups["value"].Value, CultureInfo.InvariantCulture)));
        }
    }

    public string Text { get; }

    public IEnumerable<string> Names => samples.Select(sample => sample.Name).Distinct();

    /// <summary>The value of the one series that has these labels, each as <c>name=value</c>.</summary>
    public double this[string name, params string[] labels] => Assert.Single(All(name, labels));

    public static async Task<Scrape> OfAsync(HttpClient client, string path) => new(await client.GetStringAsync(path));

    public IEnumerable<double> All(string name, params string[] labels) => samples
        .Where(sample => sample.Name == name && labels.All(label => sample.Labels.Any(own => $"{own.Key}={own.Value}" == label)))
        .Select(sample => sample.Value);

    public Task CheckWithPromtoolAsync() => PromtoolAsync(["check", "metrics"], Path.GetTempPath(), Text);

    public static async Task PromtoolAsync(string[] arguments, string directory, string input = "")
    {
        using var process = Process.Start(new ProcessStartInfo("promtool", arguments)
        {
            WorkingDirectory = directory,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var said = Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.StandardInput.WriteAsync(input);
        process.StandardInput.Close();
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == 0, $"promtool {string.Join(' ', arguments)}:\n{string.Concat(await said)}");
    }

    [GeneratedRegex(
        """^(?<series>(?<name>\w+)(\{((?<label>\w+)="(?<text>([^"\\]|\\["\\n])*)"(,(?!\})|(?=\})))+\})?) (?<value>\S+)( \d+)?$""")]
    private static partial Regex Sample();
}
