using System.CommandLine;

namespace Gossip.EndToEnd.Compatibility;

/// <summary>Every command line that the last release's manual shows is still accepted, and parsed to the same types and defaults.</summary>
[SystemTest]
public sealed class CommandLineTests
{
    [Fact]
    public async Task Every_command_flag_and_argument_that_the_manual_shows_is_kept()
    {
        var released = RootOf(await Releases.DirectoryAsync(Releases.Latest));
        string[] shown = [.. Describe(released, released, "gossip").Where(IsShown)];

        ReleasedFacts.AssertKept(shown, Describe(RootOf(AppContext.BaseDirectory), released, "gossip"));
        Assert.Contains("gossip run --cluster defaults to gossip", shown);

        // A fact begins with its command, and its flag if it has one.
        static bool IsShown(string fact) =>
            fact.Split(' ').TakeWhile(word => word is not ("requires" or "argument" or "takes" or "defaults" or "accepts"))
                .All(ReleasedManual.Shows);
    }

    [Theory]
    [InlineData("removed")]
    [InlineData("another default")]
    [InlineData("another type")]
    [InlineData("fewer values")]
    [InlineData("no alias")]
    [InlineData("a new required flag")]
    public void A_breaking_change_is_noticed(string change)
    {
        static Option<string> Profile(string fallback = "lan", string alias = "-p", params string[] values) =>
            new Option<string>("--profile", alias) { DefaultValueFactory = _ => fallback }
                .AcceptOnlyFromAmong(values is [] ? ["lan", "local"] : values);
        static IEnumerable<string> Facts(Command command) => Describe(command, new("run") { Profile() }, "run");

        Command changed = change switch
        {
            "removed" => new("run"),
            "another default" => new("run") { Profile(fallback: "local") },
            "another type" => new("run") { new Option<int>("--profile", "-p") },
            "fewer values" => new("run") { Profile(values: "lan") },
            "no alias" => new("run") { Profile(alias: "-x") },
            _ => new("run") { Profile(), new Option<string>("--name") { Required = true } },
        };

        Assert.NotEmpty(ReleasedFacts.Lost(Facts(new("run") { Profile() }), Facts(changed)));
        Assert.Empty(ReleasedFacts.Lost(Facts(new("run") { Profile() }), Facts(new("run") { Profile(), new Option<string>("--name") })));
    }

    internal static Command RootOf(string directory) =>
        (Command)new BuildAssemblies(directory)["gossip"].GetType("Gossip.Cli.CommandLine")!.GetMethod("Root")!.Invoke(null, null)!;

    /// <param name="released">The same command in the release. What that required may have become optional.</param>
    static IEnumerable<string> Describe(Command command, Command released, string path)
    {
        if (!Required(command).Except(Required(released)).Any()) yield return $"{path} requires no new flag or argument";

        foreach (var (index, argument) in command.Arguments.Index())
            yield return $"{path} argument {index} takes {Values(argument.ValueType, argument.Arity)}";

        foreach (var option in command.Options)
            foreach (var name in option.Aliases.Prepend(option.Name))
            {
                yield return $"{path} {name} takes {Values(option.ValueType, option.Arity)}";
                yield return $"{path} {name} defaults to {(option.HasDefaultValue ? Text(option.GetDefaultValue()) : "nothing")}";
                foreach (var value in option.GetCompletions(System.CommandLine.Completions.CompletionContext.Empty))
                    yield return $"{path} {name} accepts {value.Label}";
            }

        foreach (var subcommand in command.Subcommands)
            foreach (var name in subcommand.Aliases.Prepend(subcommand.Name))
            {
                var before = released.Subcommands.FirstOrDefault(one => one.Name == name || one.Aliases.Contains(name)) ?? subcommand;
                foreach (var fact in Describe(subcommand, before, $"{path} {name}")) yield return fact;
            }
    }

    static IEnumerable<string> Required(Command command) =>
    [
        .. command.Options.Where(option => option.Required && !option.HasDefaultValue).Select(option => option.Name),
        .. command.Arguments.Index().Where(at => at.Item.Arity.MinimumNumberOfValues > 0).Select(at => $"argument {at.Index}"),
    ];

    static string Values(Type type, ArgumentArity arity) => $"{arity.MinimumNumberOfValues} to {arity.MaximumNumberOfValues} of {type}";

    static string? Text(object? value) => value is Array items ? string.Join(',', items.Cast<object>()) : value?.ToString();
}
