using Gossip.Node.Draining;

namespace Gossip.Cli;

/// <summary>A failure of a command.</summary>
/// <param name="exitCode">1 for what was tried and failed, 2 for what was asked wrongly.</param>
sealed class CliFailure(string message, int exitCode = 1, params IEnumerable<string> details) : ActionFailure(message, details)
{
    public int ExitCode { get; } = exitCode;
}
