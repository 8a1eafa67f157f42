using System.Diagnostics;
using System.Text.RegularExpressions;

namespace Gossip.EndToEnd;

/// <summary>The user docs of the last release, from the git history. A program that follows them must keep working.</summary>
static partial class ReleasedManual
{
    /// <summary>What this release breaks on purpose. The changelog must name each, with its upgrade step.</summary>
    public static readonly string[] Breaks = ["--legacy", "Legacy", "LegacyBehaviors"];

    static readonly string[] Paths = ["README.md", "docs/getting-started", "docs/guides", "docs/reference", "src/*/README.md"];

    /// <summary>By path. The upgrade pages are left out, because they also show what is gone.</summary>
    public static IReadOnlyDictionary<string, string> Pages { get; } = Git(["grep", "-l", "", Releases.Latest, "--", .. Paths])
        .Split('\n', StringSplitOptions.RemoveEmptyEntries)
        .Where(name => name.EndsWith(".md", StringComparison.Ordinal) && !name.Contains("/upgrading", StringComparison.Ordinal))
        .ToDictionary(name => name.Split(':', 2)[1], name => Git("show", name));

    static readonly string Code = string.Join('\n', Pages.Values.SelectMany(page => CodeSpan().Matches(page)).Select(span => span.Value));

    static readonly HashSet<string> Names = [.. Name().Matches(Code).Select(name => name.Value)];

    /// <summary>Whether its code has this identifier, command or flag, and this release has not withdrawn it.</summary>
    public static bool Shows(string name) => Names.Contains(name) && !Breaks.Contains(name);

    public static bool ShowsRoute(string path) => Code.Contains(path, StringComparison.Ordinal);

    public static string Git(params string[] arguments)
    {
        using var git = Process.Start(new ProcessStartInfo("git", ["-C", Releases.Repository, .. arguments])
        {
            RedirectStandardOutput = true,
        })!;
        var output = git.StandardOutput.ReadToEnd();
        git.WaitForExit();
        Assert.True(git.ExitCode == 0, $"git {string.Join(' ', arguments)} failed. In a shallow clone, run 'git fetch --unshallow' first.");
        return output;
    }

    [GeneratedRegex("```.*?```|`[^`]+`", RegexOptions.Singleline)]
    private static partial Regex CodeSpan();

    [GeneratedRegex(@"(?<![\w-])--?[a-z][a-z0-9-]*|[A-Za-z_]\w*")]
    private static partial Regex Name();
}
