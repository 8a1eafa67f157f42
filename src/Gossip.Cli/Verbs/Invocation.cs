using System.CommandLine;

namespace Gossip.Cli.Verbs;

/// <summary>What a command gets besides its arguments.</summary>
sealed class Invocation : InvocationConfiguration
{
    /// <summary>The clock of <c>--wait</c>.</summary>
    public required TimeProvider Time { get; init; }

    public static Invocation Of(ParseResult parsed) => (Invocation)parsed.InvocationConfiguration;
}
