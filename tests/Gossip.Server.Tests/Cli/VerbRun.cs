using Gossip.Cli.Display;
using Gossip.Cli.Verbs;
using Spectre.Console;

namespace Gossip.Cli.Tests;

/// <summary>One run of the command line in this process, with what it wrote.</summary>
sealed record VerbRun(int ExitCode, string Output, string Error)
{
    const int Wide = 400;

    static readonly RoutedWriter StandardOutput = new(Console.Out), StandardError = new(Console.Error);

    static VerbRun()
    {
        Console.SetOut(StandardOutput);
        Console.SetError(StandardError);
        Screen.Console = On(StandardOutput);
        Environment.SetEnvironmentVariable(ServerOption.Variable, null);
    }

    /// <param name="server">What the environment names as the node to ask. Only for tests in <see cref="ChangesTheProcess"/>.</param>
    public static Task<VerbRun> RunAsync(string? server, params string[] args) => RunAsync(TimeProvider.System, server, args);

    public static async Task<VerbRun> RunAsync(TimeProvider time, string? server, string[] args)
    {
        using StringWriter heard = new(), complained = new();
        StandardOutput.RouteTo(heard);
        StandardError.RouteTo(complained);
        if (server is not null)
        {
            Assert.Equal(typeof(ChangesTheProcess).FullName, TestContext.Current.TestCollection?.TestCollectionClassName);
            Environment.SetEnvironmentVariable(ServerOption.Variable, server);
        }
        try
        {
            return new VerbRun(await CommandLine.RunAsync(args, time), TextOf(heard), TextOf(complained));
        }
        finally
        {
            if (server is not null) Environment.SetEnvironmentVariable(ServerOption.Variable, null);
        }
    }

    /// <summary>With the same line ends on every system.</summary>
    public static string TextOf(StringWriter written) => written.ToString().Replace(Environment.NewLine, "\n", StringComparison.Ordinal);

    /// <summary>A console that is no terminal, wide enough that nothing is cut.</summary>
    public static IAnsiConsole On(TextWriter writer)
    {
        var console = AnsiConsole.Create(new AnsiConsoleSettings
        {
            Out = new AnsiConsoleOutput(writer),
            Ansi = AnsiSupport.No,
            Interactive = InteractionSupport.No,
            ColorSystem = ColorSystemSupport.NoColors,
        });
        console.Profile.Width = Wide;
        return console;
    }
}
