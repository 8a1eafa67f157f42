using System.CommandLine;
using System.CommandLine.Invocation;
using Gossip.Cli.Display;

namespace Gossip.Cli;

/// <summary><c>gossip --help</c> on one screen of 80 by 24: one line a command, which is the first line of its description.</summary>
/// <param name="standard">Prints the help of each single command.</param>
sealed class RootHelp(SynchronousCommandLineAction standard) : SynchronousCommandLineAction
{
    const int RarePerLine = 8;

    /// <summary>These are only named, in the last lines.</summary>
    static readonly string[] Rare =
    [
        "address", "attach", "boot", "chaos", "components", "convert", "cp", "dns", "hello", "key", "keygen", "kubeconfig", "net",
        "rebalance", "restart", "restore", "rollback", "scale", "sim", "top", "ui-link", "uncordon", "units", "voters",
    ];

    public override bool ClearsParseErrors => true;

    public static string Summary(Command command) => command.Description!.Split('\n')[0].Split(". ")[0].TrimEnd('.', '\r');

    public override int Invoke(ParseResult parseResult)
    {
        if (parseResult.CommandResult.Command is not RootCommand root) return standard.Invoke(parseResult);
        Output.Line("Usage: gossip COMMAND [OPTIONS] | gossip COMMAND --help | gossip --version");
        foreach (var command in root.Subcommands.Where(command => !Rare.Contains(command.Name)))
            Output.Line($"  {command.Name,-11} {Summary(command)}");
        foreach (var (index, names) in Rare.Chunk(RarePerLine).Index())
            Output.Line($"{(index == 0 ? "More commands:" : " ")} {string.Join(' ', names)}");
        return 0;
    }
}
