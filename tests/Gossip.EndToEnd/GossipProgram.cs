using System.Diagnostics;
using Gossip.Node.Sealing;

namespace Gossip.EndToEnd;

/// <summary>How one run of a verb ended.</summary>
public sealed record GossipOutcome(int ExitCode, string Output, string Error);

/// <summary>The real <c>gossip</c> executable.</summary>
static class GossipProgram
{
    static readonly TimeSpan Patience = TimeSpan.FromMinutes(2); // a bound for what hangs, not a measure

    /// <summary>The one beside these tests, unless GOSSIP_EXECUTABLE names another, such as that of a release.</summary>
    public static string Executable { get; } =
        Environment.GetEnvironmentVariable("GOSSIP_EXECUTABLE") ?? Path.Combine(AppContext.BaseDirectory, "gossip");

    /// <summary>For tests that run it by its name.</summary>
    public static string Directory => Path.GetFileName(Executable) == "gossip"
        ? Path.GetDirectoryName(Path.GetFullPath(Executable))!
        : throw new InvalidOperationException($"GOSSIP_EXECUTABLE is {Executable}: copy it to a file named gossip");

    public static ProcessStartInfo With(params IEnumerable<string> arguments)
    {
        var start = new ProcessStartInfo(Executable, arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        // It lives for seconds: compiling its methods a second time, for speed, would be half of all that it does.
        start.Environment["DOTNET_TC_CallCountingDelayMs"] = "5000";
        start.Environment["DOTNET_EnableWriteXorExecute"] = "0"; // a tenth of a start goes into mapping each compiled method twice
        start.Environment["DOTNET_ThreadPool_UnfairSemaphoreSpinLimit"] = "0"; // a dozen nodes on two cores must not wait by spinning
        return start;
    }

    /// <summary>Runs a verb to its end, or ends it.</summary>
    public static Task<GossipOutcome> RunAsync(params string[] arguments) => RunAsync(With(arguments));

    /// <inheritdoc cref="RunAsync(string[])"/>
    public static async Task<GossipOutcome> RunAsync(ProcessStartInfo start)
    {
        using var process = TestProcess.Start(start)!;
        process.StandardInput.Close();
        using var patience = new CancellationTokenSource(Patience);
        try
        {
            var output = process.StandardOutput.ReadToEndAsync(patience.Token);
            var error = process.StandardError.ReadToEndAsync(patience.Token);
            await process.WaitForExitAsync(patience.Token);
            return new GossipOutcome(process.ExitCode, await output, await error);
        }
        finally
        {
            if (!process.HasExited) process.Kill();
        }
    }

    /// <summary>Writes a fresh key for a cluster into a file of its own.</summary>
    public static async Task MakeKeyAsync(string path)
    {
        await File.WriteAllTextAsync(path, Keyring.Generate().Reveal());
        if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite);
    }
}
