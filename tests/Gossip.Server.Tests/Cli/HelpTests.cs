using System.CommandLine;
using System.Text;
using System.Text.RegularExpressions;

namespace Gossip.Cli.Tests;

/// <summary>The help texts, and docs/reference/cli.md, which is generated from them. GOSSIP_WRITE_DOCS=1 writes the page.</summary>
[Collection<ChangesTheProcess>]
public sealed class HelpTests
{
    const string Introduction = """
        # CLI reference

        This page is generated from the commands. `gossip COMMAND --help` prints the same text, with examples.

        | Exit code | Meaning |
        |---|---|
        | 0 | Success. `exec` and `attach` exit with the code of the container's process. |
        | 1 | The command failed. |
        | 2 | The arguments or the input are invalid. |
        | 3 | `run` only: the data directory is damaged, and no other node is known. |
        | 130, 141 | The command was interrupted, or its output was closed. |

        | Variable | Meaning |
        |---|---|
        | `GOSSIP_KEY` | The cluster key, if `--key-file` is not given. |
        | `GOSSIP_SERVER` | The default of `--server`. |
        | `GOSSIP_BUILDER` | The command that builds and saves images; default: `docker`, then `podman`. |
        | `KUBECONFIG` | The kubeconfig files, as for kubectl. |
        | `GOSSIP_TRACE` | If set, an internal error prints its stack trace. |

        """;

    [Theory]
    [InlineData("--help")]
    [InlineData("-h")]
    public async Task The_overview_fits_one_screen_and_names_every_command(string flag)
    {
        var run = await VerbRun.RunAsync(null, flag);
        var lines = run.Output.TrimEnd().Split('\n');

        Assert.Equal(0, run.ExitCode);
        Assert.InRange(lines.Length, 1, 23); // and the prompt
        Assert.All(lines, line => Assert.InRange(line.Length, 1, 80));
        Assert.All(CommandLine.Root().Subcommands, command => Assert.Matches(
            new Regex($"^  {command.Name} +[A-Z]|^More commands:(.*\n)*.* {command.Name}\\b", RegexOptions.Multiline), run.Output));
    }

    [Fact]
    public async Task Every_command_has_its_own_help_even_without_its_required_arguments()
    {
        foreach (var (name, command) in Commands(CommandLine.Root(), ""))
        {
            var run = await VerbRun.RunAsync("http://127.0.0.1:1", [.. name.Split(' '), "--help"]);
            Assert.Equal(0, run.ExitCode);
            Assert.Contains(RootHelp.Summary(command), run.Output, StringComparison.Ordinal);
            Assert.All(Options(command), option => Assert.Contains(option.Name, run.Output, StringComparison.Ordinal));
        }
    }

    [Fact]
    public void The_reference_page_is_up_to_date()
    {
        var commands = Commands(CommandLine.Root(), "").ToArray();
        // Of the options with one name, only the most used can be shared, so that a name says which is meant.
        var shared = commands.SelectMany(one => Options(one.Command)).GroupBy(option => (option.Name, Text: Item(option)))
            .Where(uses => uses.Count() >= 3).OrderByDescending(uses => uses.Count()).DistinctBy(uses => uses.Key.Name)
            .Select(uses => uses.Key.Text).ToList();
        var links = CommandLine.Root().Subcommands.Select(command => $"[`{command.Name}`](#gossip-{command.Name})");
        var page = new StringBuilder(Introduction).Append($"\nCommands: {string.Join(", ", links)}\n");
        page.Append("\n## Shared options\n\n").AppendJoin("", shared);
        foreach (var (name, command) in commands) Describe(page, name, command, shared);

        var path = Path.Combine(Root(), "docs", "reference", "cli.md");
        if (Environment.GetEnvironmentVariable("GOSSIP_WRITE_DOCS") == "1") File.WriteAllText(path, page.ToString());
        Assert.True(File.ReadAllText(path) == page.ToString(), "docs/reference/cli.md is stale: run this test with GOSSIP_WRITE_DOCS=1");
    }

    static void Describe(StringBuilder page, string name, Command command, List<string> shared)
    {
        page.Append($"\n## gossip {name}\n\n{Prose(command.Description!.Split("\nExamples:\n")[0].TrimEnd())}\n");
        var options = Options(command).ToLookup(option => shared.Contains(Item(option)));
        var items = command.Arguments.Select(argument => $"- `{argument.Name.ToUpperInvariant()}`: {Prose(argument.Description!)}\n")
            .Concat(options[false].Select(Item)).ToList();
        if (options.Contains(true)) items.Add($"- Shared: {string.Join(", ", options[true].Select(option => $"`{option.Name}`"))}\n");
        if (items.Count > 0) page.Append('\n').AppendJoin("", items);
    }

    static string Item(Option option) => $"- `{string.Join("`, `", option.Aliases.Prepend(option.Name))}`: {Prose(Meaning(option))}\n";

    static string Meaning(Option option)
    {
        var text = option.Description!;
        var values = option.ValueType == typeof(bool) ? [] : option.GetCompletions(System.CommandLine.Completions.CompletionContext.Empty)
            .Select(item => item.Label).ToArray();
        if (!values.All(text.Contains)) text += $": {string.Join(", ", values)}";
        if (option.Required) return $"{text}; required";
        // A default that the description names may depend on the machine.
        return option.HasDefaultValue && !text.Contains("default:", StringComparison.Ordinal) && option.ValueType != typeof(bool)
            ? FormattableString.Invariant($"{text}; default: {option.GetDefaultValue()}")
            : text;
    }

    /// <summary>Commands, options and variables become code, so that Markdown leaves them alone.</summary>
    static string Prose(string text) =>
        Regex.Replace(text, @"(?<!\w)'([a-z][a-z -]+)'|(?<![\w-])(--[a-z][a-z-]*|\$[A-Z_]+|_http\S+\w|https://[\d.:]+\d)", "`$1$2`");

    static IEnumerable<Option> Options(Command command) => command.Options.Where(option => !option.Hidden)
        .Concat(command.Parents.OfType<Command>().Where(parent => parent is not RootCommand).SelectMany(Options));

    static IEnumerable<(string Name, Command Command)> Commands(Command parent, string prefix) => parent.Subcommands
        .SelectMany(command => Commands(command, $"{prefix}{command.Name} ").Prepend((prefix + command.Name, command)));

    static string Root()
    {
        var at = new DirectoryInfo(AppContext.BaseDirectory);
        while (!File.Exists(Path.Combine(at.FullName, "Gossip.sln"))) at = at.Parent!;
        return at.FullName;
    }
}
