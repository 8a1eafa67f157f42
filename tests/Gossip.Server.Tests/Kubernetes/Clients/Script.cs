using System.Diagnostics;

namespace Gossip.Kubernetes.Tests.Clients;

/// <summary>A program that uses a client for the API, run to its end.</summary>
static class Script
{
    static readonly TimeSpan Patience = TimeSpan.FromMinutes(3); // a bound for what hangs, not a measure

    /// <summary>One of those that are kept beside the tests.</summary>
    public static async Task<string> ReadAsync(string name)
    {
        using var script = new StreamReader(typeof(Script).Assembly.GetManifestResourceStream(name)!);
        return await script.ReadToEndAsync();
    }

    /// <summary>What it keeps, such as what it discovered, goes with it.</summary>
    /// <returns>Its exit code, and what it said on both of its outputs.</returns>
    public static async Task<(int Code, string Said)> RunAsync(
        string program, IEnumerable<string> arguments, params (string Name, string Value)[] environment)
    {
        var folder = Directory.CreateTempSubdirectory("gossip-script-");
        var start = new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true };
        (start.Environment["HOME"], start.Environment["TMPDIR"]) = (folder.FullName, folder.FullName);
        foreach (var (name, value) in environment) start.Environment[name] = value;
        using var process = Process.Start(start)!;
        var (output, error) = (process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        using var patience = new CancellationTokenSource(Patience);
        try
        {
            await process.WaitForExitAsync(patience.Token);
        }
        finally
        {
            if (!process.HasExited) process.Kill(entireProcessTree: true);
            await process.WaitForExitAsync();
            folder.Delete(recursive: true);
        }
        return (process.ExitCode, await output + await error);
    }
}
