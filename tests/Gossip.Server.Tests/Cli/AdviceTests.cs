using System.CommandLine;
using System.Text.RegularExpressions;

namespace Gossip.Cli.Tests;

/// <summary>The <c>gossip</c> commands that messages, help texts and the dashboard advise are ones that the CLI accepts.</summary>
public sealed partial class AdviceTests
{
    /// <summary>Messages also speak of these by name, as in "only 'gossip apply' builds".</summary>
    static readonly string[] Mentioned = ["apply", "join", "backup", "logs"];

    [Fact]
    public void Every_command_in_a_message_parses()
    {
        var root = CommandLine.Root();
        var advised = (
            from file in Sources()
            from line in File.ReadLines(file).Select((text, index) => (Text: text.Trim(), Number: index + 1))
            where !line.Text.StartsWith("//", StringComparison.Ordinal) && !line.Text.StartsWith("/*", StringComparison.Ordinal)
            from command in CommandsIn(line.Text)
                // The prose of a help text may name any command without its arguments.
            where line.Text.Contains('"', StringComparison.Ordinal) || !line.Text.Contains($"'gossip {command}'", StringComparison.Ordinal)
                || !IsName(root, command.Split(' '))
            select (Place: $"{Path.GetFileName(file)}:{line.Number}", Command: command)).ToList();

        Assert.InRange(advised.Count, 150, int.MaxValue);
        var errors = (
            from each in advised
            where !Mentioned.Contains(each.Command)
            from error in ErrorsOf(root, each.Command)
            select $"{each.Place}: gossip {each.Command}: {error}").ToList();
        Assert.True(errors.Count == 0, string.Join('\n', errors));
    }

    [Theory]
    [InlineData("""Fail($"none; 'gossip why' lists them");""")]
    [InlineData("""Fail("run `gossip voter add NODE`");""")]
    [InlineData("""Fail($"to undo that, run: gossip uncordon {name} --now");""")]
    [InlineData("gossip apply -f")]
    public void Wrong_advice_is_noticed(string line) => Assert.NotEmpty(ErrorsOf(CommandLine.Root(), Assert.Single(CommandsIn(line))));

    static bool IsName(Command parent, string[] words) =>
        words.Length == 0 || parent.Subcommands.Any(command => command.Name == words[0] && IsName(command, words[1..]));

    static IEnumerable<string> CommandsIn(string line)
    {
        // What a message fills in is a value that suits every option, unless it is glued to a word or holds options.
        while (Hole().IsMatch(line)) line = Hole().Replace(line, "\0");
        return Advised().Matches(line).Select(match => Filled().Replace(match.Groups["words"].Value, "").Replace('\0', '1').Trim());
    }

    static IEnumerable<string> ErrorsOf(RootCommand root, string command) =>
        from choice in command.Contains("add|remove", StringComparison.Ordinal) ? ["add", "remove"] : (string[])[""]
        let words = Redirection().Replace(command.Replace("add|remove", choice, StringComparison.Ordinal), "")
        from error in root.Parse(words.Replace("--library 1", "--library locks", StringComparison.Ordinal)).Errors
        select error.Message;

    static IEnumerable<string> Sources()
    {
        var at = new DirectoryInfo(AppContext.BaseDirectory);
        while (!File.Exists(Path.Combine(at.FullName, "Gossip.sln"))) at = at.Parent!;
        return Directory.EnumerateFiles(Path.Combine(at.FullName, "src"), "*", SearchOption.AllDirectories).Where(file =>
            Path.GetExtension(file) is ".cs" or ".js" && !file.Split(Path.DirectorySeparatorChar).Intersect(["obj", "bin", "vendor"]).Any()
            && Path.GetFileName(file) != "RootHelp.cs");
    }

    [GeneratedRegex(@"\{[^{}]*\}")]
    private static partial Regex Hole();

    /// <summary>In quotes or parentheses, after a colon or an indent in a string, or on a line of a help text's examples.</summary>
    [GeneratedRegex("""
        (?:['`]|<code>)(?:sudo[ ])?gossip[ ](?<words>[a-z][^'`<"]*)
        | (?:\(|:[ ]|"[ ][ ]|see[ ]|with[ ])gossip[ ](?<words>[a-z]+(?![a-z:])[^),"]*)
        | \$"gossip[ ](?<words>(?:sim|join|kubeconfig)[ ][^"]*)
        | (?:^|\|[ ])(?:sudo[ ])?gossip[ ](?<words>[a-z].*)
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Advised();

    [GeneratedRegex(@"(?<=[a-z\0])\0|(?<=(--accept-loss|HOST:PORT)) \0")]
    private static partial Regex Filled();

    [GeneratedRegex(@" (>|\||#|&&) .*")]
    private static partial Regex Redirection();
}
