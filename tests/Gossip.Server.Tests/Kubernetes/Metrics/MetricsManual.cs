using System.Text.RegularExpressions;

namespace Gossip.Kubernetes.Tests.Metrics;

/// <summary>The page docs/reference/metrics.md.</summary>
static partial class MetricsManual
{
    static readonly string Text = File.ReadAllText(Path.Combine(Root(), "docs", "reference", "metrics.md")).ReplaceLineEndings("\n");

    /// <summary>The metrics that its tables list, with braces expanded as a shell does.</summary>
    public static IEnumerable<string> Names => Text.Split('\n').Where(line => line.StartsWith('|'))
        .SelectMany(line => Listed().Matches(line)).SelectMany(match => Expand(match.Groups[1].Value));

    /// <summary>The first block of code in a language below a heading.</summary>
    public static string Block(string heading, string language) =>
        Text.Split($"\n## {heading}\n")[1].Split($"```{language}\n")[1].Split("```")[0];

    static IEnumerable<string> Expand(string names) => names.Split(['{', '}'], 3) is [var head, var choices, var tail]
        ? choices.Split(',').SelectMany(choice => Expand(head + choice + tail))
        : [names];

    static string Root()
    {
        var directory = AppContext.BaseDirectory;
        while (!File.Exists(Path.Combine(directory, "Gossip.sln"))) directory = Path.GetDirectoryName(directory)!;
        return directory;
    }

    [GeneratedRegex("`((?:gossip|apiserver|process|container|kubelet|machine|node|kube)_[a-z_{},]+)`")]
    private static partial Regex Listed();
}
