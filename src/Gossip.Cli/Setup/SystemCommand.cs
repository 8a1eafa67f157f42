using System.ComponentModel;
using System.Diagnostics;

namespace Gossip.Cli.Setup;

/// <summary>A program whose output is kept from the user, and whose failure ends the command.</summary>
static class SystemCommand
{
    /// <summary>Restarting the node's service may take three minutes, after those that it depends on.</summary>
    static readonly TimeSpan Timeout = TimeSpan.FromMinutes(10);

    /// <exception cref="CliFailure">It is not installed, failed, or took too long.</exception>
    public static Task<string> RunAsync(params string[] words) => RunAsync(new ProcessStartInfo(words[0], words[1..]));

    /// <inheritdoc cref="RunAsync(string[])"/>
    public static async Task<string> RunAsync(ProcessStartInfo start)
    {
        var line = string.Join(' ', start.ArgumentList.Prepend(start.FileName));
        try
        {
            var result = await ProgramRunner.RunAsync(start, Timeout, input: null);
            if (result.ExitCode == 0) return result.Output;
            throw new CliFailure(
                $"'{line}' failed with exit code {result.ExitCode}", 1, result.Errors.Split('\n', StringSplitOptions.RemoveEmptyEntries));
        }
        catch (Exception error) when (error is Win32Exception or ProgramTimeoutException)
        {
            throw new CliFailure($"cannot run '{line}': {error.Message}");
        }
    }
}
