using System.Diagnostics;

namespace Gossip.EndToEnd.Machines;

/// <summary>A program of the system, run to its end.</summary>
public static class Command
{
    public static async Task<(int ExitCode, string Output, string Error)> RunAsync(string program, params IEnumerable<string> words)
    {
        using var process = TestProcess.Start(
            new ProcessStartInfo(program, words) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        var error = process.StandardError.ReadToEndAsync();
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return (process.ExitCode, output, await error);
    }

    /// <returns>What it wrote.</returns>
    public static async Task<string> OkAsync(string program, params IEnumerable<string> words)
    {
        string[] all = [.. words];
        var (code, output, error) = await RunAsync(program, all);
        return code == 0 ? output : throw new CommandFailed($"{program} {string.Join(' ', all)} exited with code {code}: {error}{output}");
    }
}

/// <summary>It fails a test, unless the test is waiting: a route or a table may be absent for a moment.</summary>
public sealed class CommandFailed(string message) : Exception(message);
