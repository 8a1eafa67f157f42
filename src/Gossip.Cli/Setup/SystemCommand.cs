using System.ComponentModel;
using System.Diagnostics;

namespace Gossip.Cli.Setup;

/// <summary>Runs a program to its end, and keeps its output away from ours.</summary>
static class SystemCommand
{
    /// <exception cref="CliFailure">It is not installed, or it failed.</exception>
    public static Task<string> RunAsync(params string[] words) => RunAsync(new ProcessStartInfo(words[0], words[1..]));

    /// <inheritdoc cref="RunAsync(string[])"/>
    public static async Task<string> RunAsync(ProcessStartInfo start)
    {
        var line = string.Join(' ', start.ArgumentList.Prepend(start.FileName));
        start.RedirectStandardOutput = start.RedirectStandardError = true;
        try
        {
            using var process = Process.Start(start)!;
            Task<string> output = process.StandardOutput.ReadToEndAsync(), error = process.StandardError.ReadToEndAsync();
            await process.WaitForExitAsync();
            // A daemon that it started may hold the pipes open.
            await Task.WhenAny(Task.WhenAll(output, error), Task.Delay(TimeSpan.FromSeconds(2)));
            if (process.ExitCode == 0) return output.IsCompletedSuccessfully ? output.Result : "";
            throw new CliFailure($"'{line}' failed with exit code {process.ExitCode}", 1,
                (error.IsCompletedSuccessfully ? error.Result : "").Split('\n', StringSplitOptions.RemoveEmptyEntries));
        }
        catch (Win32Exception error)
        {
            throw new CliFailure($"cannot run '{line}': {error.Message}");
        }
    }
}
